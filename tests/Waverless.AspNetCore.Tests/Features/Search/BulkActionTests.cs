using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Events;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Search;

/// <summary>A bulk operation changes only the counted items, and each of them at most once.</summary>
[ExpectsLog(Faults.Functions)]
public sealed class BulkActionTests : IAsyncDisposable
{
    private const string Root = "/_waverless/api/v1/";
    private const string Flow = "shop/bill";

    private readonly ConcurrentDictionary<string, int> _runs = new();
    private WebNode _node = null!;
    private bool _isFixed;

    private IBulkActions Bulk => _node.Services.GetRequiredService<IBulkActions>();

    private IJobs Jobs => _node.Services.GetRequiredService<IJobs>();

    private IWorkflows Flows => _node.Services.GetRequiredService<IWorkflows>();

    private Node Node => _node.Services.GetRequiredService<Node>();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task An_interrupted_operation_resumes_and_spares_later_jobs()
    {
        await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 203).Select(_ => EnqueueLaterAsync()));
        var counted = await Bulk.PrepareAsync(new JobSearch { Limit = 1 }, BulkAction.Cancel);
        var later = await EnqueueLaterAsync();
        Assert.Empty(await Bulk.ListAsync());

        await SendAsync("POST", $"bulk/{counted.Id}/run");
        Assert.Equal(counted with { Changed = 200 }, Assert.Single(await Bulk.ListAsync()));
        Assert.Equal(counted with { Changed = 203 }, await Bulk.RunAsync(counted.Id));

        Assert.Equal(
            later,
            Assert.Single((await Jobs.ListAsync(new() { State = JobState.Waiting })).Jobs).Id
        );
        Assert.Contains($"bulk/{counted.Id}/run", $"{await SendAsync("GET", "audit")}");
    }

    [Theory]
    [InlineData("""{"tags":["customer:7"]}""", 400)]
    [InlineData("tag=a", 400)]
    [InlineData("{ }", 200)]
    public async Task A_filter_in_the_body_is_refused(string body, int status)
    {
        await StartAsync();
        using var content = new StringContent(body);

        using var response = await _node.Client.PostAsync(
            Root + "search/jobs/bulk?action=cancel",
            content
        );

        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task A_job_that_was_counted_as_waiting_and_has_started_is_skipped()
    {
        await StartAsync();
        var first = await Jobs.EnqueueTextAsync("shop/hold", "first");
        await Eventually.HoldsAsync(() => _runs.ContainsKey("first"));
        var second = await Jobs.EnqueueTextAsync("shop/hold", "second");
        await EnqueueLaterAsync();
        var counted = await Bulk.PrepareAsync(
            new JobSearch { State = JobState.Waiting },
            BulkAction.Cancel
        );
        await Jobs.CancelAsync(first);
        await Eventually.HoldsAsync(() => _runs.ContainsKey("second"));

        Assert.Equal(counted with { Changed = 1, Skipped = 1 }, await Bulk.RunAsync(counted.Id));
        Assert.True(
            await Jobs.FindAsync(second) is { State: JobState.Running, IsCancelling: false }
        );
        await Jobs.CancelAsync(second);
    }

    [Fact]
    public async Task Concurrent_runs_count_each_cancelled_job_as_changed()
    {
        await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => EnqueueLaterAsync()));
        var counted = await Bulk.PrepareAsync(
            new JobSearch { State = JobState.Waiting },
            BulkAction.Cancel
        );

        var all = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => Task.Run(() => Bulk.RunAsync(counted.Id).AsTask()))
        );

        Assert.All(all, done => Assert.Equal(counted with { Changed = 40 }, done));
    }

    [Fact]
    public async Task More_jobs_than_the_buffer_holds_are_retried_in_shared_commits()
    {
        await StartAsync();
        _node.Services.GetRequiredService<BulkActions>().BufferedItems = 8;
        var ids = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(at => Jobs.EnqueueTextAsync("shop/mail", $"{at}").AsTask())
        );
        await Task.WhenAll(ids.Select(id => Jobs.WaitAsync(id).AsTask()));
        _isFixed = true;
        var counted = await Bulk.PrepareAsync(new JobSearch(), BulkAction.Retry);

        Assert.Equal(counted with { Changed = 20 }, await Bulk.RunAsync(counted.Id));

        await Task.WhenAll(ids.Select(id => Jobs.WaitAsync(id).AsTask()));
        Assert.Equal(Enumerable.Repeat(2, 20), _runs.Values);
        var items = (await ReadAsync()).Where(record => record.Key.Span.StartsWith("bulk/item/"u8));
        Assert.Equal(3, items.DistinctBy(record => record.Number).Count());
    }

    [Fact]
    public async Task A_copy_of_sensitive_input_stays_masked_without_its_history()
    {
        await StartAsync();
        await Flows.StartAsync(
            "shop/copy",
            new Billing("first", "4111-1111"),
            new WorkflowOptions { Id = "a" }
        );
        var ended = await Flows.WaitAsync("shop/copy", "a");

        var list = await SendAsync("GET", "search/workflows");

        Assert.Equal("paid by 4111-1111", ended!.ReadCustomStatus<Billing>()!.Stage);
        Assert.Contains("{\"stage\":\"paid by ***\",\"card\":\"***\"}", $"{list}");
    }

    [Fact]
    public async Task A_job_that_fails_again_is_not_retried_twice_after_a_kill()
    {
        await StartAsync();
        var dropped = await Jobs.EnqueueTextAsync("shop/mail", "dropped");
        await Jobs.WaitAsync(dropped);
        await _node.Services.GetRequiredService<IDeadLetters>().DropAllAsync(new());
        var id = await Jobs.EnqueueTextAsync("shop/mail", "kept");
        await Jobs.WaitAsync(id);

        var done = await RetryTwiceAsync(new JobSearch(), () => Jobs.WaitAsync(id).AsTask());

        Assert.Equal((2, 1, 1), (_runs["kept"], _runs["dropped"], done.Failed));
        Assert.Equal(dropped, Assert.Single(await Bulk.ListFailuresAsync(done.Id)).Id);
    }

    [Theory]
    [InlineData("step", 1, 2, 1)]
    [InlineData("compensated", 2, 2, 1)]
    [InlineData("unnamed", 1, 1, 0)]
    [InlineData("handled", 1, 1, 0)]
    public async Task A_workflow_is_retried_once_if_its_history_decides_the_step(
        string mode,
        int reserved,
        int charged,
        int changed
    )
    {
        await StartAsync();
        await StartFlowAsync("a", mode);
        await Flows.WaitAsync(Flow, "a");

        var done = await RetryTwiceAsync(
            new WorkflowSearch(),
            () => Flows.WaitAsync(Flow, "a").AsTask()
        );

        Assert.Equal((reserved, charged), (_runs["reserve"], _runs["charge"]));
        Assert.Equal((changed, 1 - changed), (done.Changed, done.Failed));
    }

    [Fact]
    public async Task A_workflow_without_a_failed_step_continues_with_its_history()
    {
        await StartAsync();
        await StartFlowAsync("a", "code");
        await Flows.WaitAsync(Flow, "a");
        _isFixed = true;

        await RetryTwiceAsync(new WorkflowSearch(), () => Flows.WaitAsync(Flow, "a").AsTask());

        Assert.Equal(WorkflowState.Succeeded, (await Flows.FindAsync(Flow, "a"))!.State);
        Assert.Equal((1, 1), (_runs["reserve"], _runs["charge"]));
    }

    [Theory]
    [InlineData(BulkAction.Cancel, WorkflowState.Cancelled)]
    [InlineData(BulkAction.Terminate, WorkflowState.Terminated)]
    public async Task A_new_run_with_a_counted_id_is_not_stopped(
        BulkAction action,
        WorkflowState state
    )
    {
        await StartAsync();
        await StartFlowAsync("a", "wait");
        await StartFlowAsync("b", "wait");
        var counted = await Bulk.PrepareAsync(new WorkflowSearch(), action);
        await Flows.TerminateAsync(Flow, "b");
        await Flows.WaitAsync(Flow, "b");
        await StartFlowAsync("b", "wait");

        var both = await Task.WhenAll(
            Bulk.RunAsync(counted.Id).AsTask(),
            Bulk.RunAsync(counted.Id).AsTask()
        );

        Assert.All(both, done => Assert.Equal(counted with { Changed = 1, Skipped = 1 }, done));
        Assert.Equal(state, (await Flows.WaitAsync(Flow, "a"))!.State);
        await Flows.RaiseEventAsync(Flow, "b", "go", true);
        Assert.Equal(WorkflowState.Succeeded, (await Flows.WaitAsync(Flow, "b"))!.State);
    }

    [Fact]
    public async Task Operations_and_items_belong_to_their_tenants()
    {
        await StartAsync(hasTenants: true);
        foreach (var tenant in (string[])["acme", "globex"])
        {
            using var scope = TenantScope.Begin(tenant);
            await StartFlowAsync("a", "wait");
        }

        var all = await SendAsync("POST", "search/workflows/bulk?action=cancel");
        var own = await SendAsync("POST", "search/workflows/bulk?action=cancel&tenant=acme");
        Assert.Equal(1, own.GetProperty("total").GetInt32());
        await SendAsync("POST", $"bulk/{own.GetProperty("id")}/run?tenant=globex", 404);
        await SendAsync("POST", $"bulk/{all.GetProperty("id")}/run?tenant=globex", 404);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Bulk.ListAsync().AsTask());

        await SendAsync("POST", "tenants/erase?tenant=acme");
        Assert.DoesNotContain(
            await ReadAsync(),
            record => record.Value.Span.IndexOf("acme"u8) >= 0
        );
        var done = await SendAsync("POST", $"bulk/{all.GetProperty("id")}/run");
        Assert.Contains("\"changed\":1,\"skipped\":1", $"{done}");
        using var rest = TenantScope.Begin("globex");
        Assert.Equal(WorkflowState.Cancelled, (await Flows.WaitAsync(Flow, "a"))!.State);
    }

    [Fact]
    public async Task The_list_shows_tags_and_masks_the_status()
    {
        await StartAsync();
        await StartFlowAsync("a", "step");
        await StartFlowAsync("b", "wait");
        await Flows.WaitAsync(Flow, "a");

        var list = await SendAsync(
            "GET",
            "search/workflows?tag=step&from=2020-01-01&function=" + Flow
        );

        var found = Assert.Single(list.GetProperty("workflows").EnumerateArray());
        Assert.Equal("[\"step\"]", $"{found.GetProperty("tags")}");
        Assert.Equal(
            "{\"stage\":\"open\",\"card\":\"***\"}",
            $"{found.GetProperty("customStatus")}"
        );
    }

    [Fact]
    public async Task Invalid_filters_are_refused()
    {
        await StartAsync();
        const string Path = "search/jobs/bulk?action=";
        foreach (
            var filter in "tag= app= tags=a state=x to=1.2.27 limit=1 app=a&app=b tenant=a".Split(
                ' '
            )
        )
        {
            await SendAsync("POST", $"{Path}cancel&{filter}", 400);
        }

        await SendAsync("POST", Path + "terminate", 400);
    }

    /// <summary>Repeats an operation without its progress, as after a kill just after the changes.</summary>
    private async Task<BulkOperation> RetryTwiceAsync(WorkSearch search, Func<Task> wait)
    {
        var counted = await Bulk.PrepareAsync(search, BulkAction.Retry);
        var reset = new Commit();
        (await ReadAsync()).ForEach(record => reset.Put(KeyArea.System, record));
        await Bulk.RunAsync(counted.Id);
        await wait();
        Assert.True(
            (await Node.Commits.CommitQuietlyAsync(new("shop", 0), reset, default)).IsCommitted
        );
        var done = await Bulk.RunAsync(counted.Id);
        await wait();
        return done;
    }

    private ValueTask<List<KvEntry>> ReadAsync() =>
        new BulkRecords(Node.Commits).ReaderOf("shop").ReadRecordsAsync([.. "bulk/"u8], default);

    private async Task<JsonElement> SendAsync(string method, string path, int status = 200)
    {
        using var request = new HttpRequestMessage(new(method), Root + path);
        using var response = await _node.Client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{path}: {text}");
        return JsonElement.Parse(text);
    }

    private Task<string> EnqueueLaterAsync() =>
        Jobs.EnqueueTextAsync("shop/mail", "x", new() { Delay = TimeSpan.FromDays(1) }).AsTask();

    private ValueTask<string> StartFlowAsync(string id, string mode) =>
        Flows.StartAsync(
            Flow,
            mode,
            new WorkflowOptions
            {
                Id = id,
                Tags = [mode],
                RestartIfEnded = true,
            }
        );

    private async Task StartAsync(bool hasTenants = false) =>
        _node = await WebNode.StartAsync(node =>
            (hasTenants ? node.UseTenants(_ => { }) : node)
                .AddFunction(
                    "shop/mail",
                    (string name) => Run(name, fails: true),
                    f => f.OnMessage().Retry(attempts: 1)
                )
                .AddFunction(
                    "shop/hold",
                    (string name, CancellationToken ct) =>
                    {
                        Run(name);
                        return Task.Delay(Timeout.Infinite, ct);
                    },
                    f => f.OnMessage().Concurrency(1)
                )
                .AddWorkflow<Billing>(
                    "shop/copy",
                    (flow, input) =>
                    {
                        if (input.Stage == "first")
                        {
                            flow.SetCustomStatus(new Billing($"paid by {input.Card}", "5500"));
                            flow.ContinueAsNew(new Billing("second", ""));
                        }

                        return Task.CompletedTask;
                    }
                )
                .AddWorkflow<string, bool>(
                    Flow,
                    BillAsync,
                    f => f.Retry(attempts: 1).FailsOn<FormatException>()
                )
        );

    private bool Run(string name, bool fails = false)
    {
        _runs.AddOrUpdate(name, 1, (_, count) => count + 1);
        return fails && !_isFixed ? throw new FormatException("It is broken.") : true;
    }

    private async Task<bool> BillAsync(WorkflowContext flow, string mode)
    {
        flow.SetCustomStatus(new Billing("open", "4111-1111"));
        if (mode == "wait")
        {
            return await flow.WaitForEvent<bool>("go");
        }

        Task Reserve() => flow.Step("reserve", () => Task.FromResult(Run("reserve")));
        Task Release() => flow.Step("release", () => Task.FromResult(Run("release")));
        await (mode == "compensated" ? flow.Compensable(Reserve, Release) : Reserve());
        if (mode == "unnamed")
        {
            flow.OnFailure(Release);
        }

        Run("code", fails: mode == "code");
        try
        {
            return await flow.Step("charge", () => Task.FromResult(Run("charge", fails: true)));
        }
        catch (StepFailedException) when (mode == "handled")
        {
            await flow.Step("invoice", () => Task.FromResult(Run("invoice")));
            throw;
        }
    }

    internal sealed record Billing(string Stage, [property: Sensitive] string Card);
}
