using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Processes.Support;
using Waverless.Processes.Wire;
using Waverless.Splitting;

namespace Waverless.Processes.Sdks;

/// <summary>Tests that all SDKs must pass with a real node.</summary>
/// <typeparam name="TApp">The test functions in the language of the SDK.</typeparam>
[ExpectsLog(LogId.FunctionOutput)]
public abstract class SdkContract<TApp>(TApp app) : IClassFixture<TApp>
    where TApp : SdkApp
{
    private ProcessNode Node => app.Node;

    [Fact]
    public async Task A_body_of_many_megabytes_is_echoed_unchanged()
    {
        var body = string.Concat(Enumerable.Range(0, 1_500_000).Select(n => $"ä{n % 10_000:D4}ß"));
        Assert.Equal(body, await Node.TextAsync("echo", body));
    }

    [Fact]
    public async Task Functions_return_pairs_combine_them_and_receive_each_key_with_its_values()
    {
        var ct = TestContext.Current.CancellationToken;
        var runs = Node.Services.GetRequiredService<ISplitRuns>();
        using var input = new MemoryStream("a b a\nä b\n"u8.ToArray());

        await runs.StartAsync("tested/words", input, "a", ct);
        var run = await runs.WaitAsync("tested/words", "a", ct);

        Assert.Null(run.Error);
        var store = Node.Services.GetRequiredKeyedService<IKvStore>("tested");
        Assert.Equal("a\t2\nb\t2\nä\t1\n", await store.GetTextAsync(run.OutputOf("a"), ct));
    }

    [Fact]
    public async Task Setting_a_key_triggers_a_function_that_receives_the_key()
    {
        await Node.TextAsync("set", "item_a one");
        Assert.Equal("one", await Node.TextAsync("get", "item_a"));
        await Eventually.HoldsAsync(async () =>
            await Node.TextAsync("get", "seen_item_a") != "none"
        );
        Assert.EndsWith("1", await Node.TextAsync("get", "seen_item_a"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_function_reads_the_request_and_sets_the_status_and_headers()
    {
        var result = await Node.CallAsync(
            new InvocationRequest("tested/request", Payload.FromText("tea"))
            {
                Trigger = TriggerKind.Http,
                HttpMethod = "POST",
                HttpPath = "/tested/request",
                HttpHead = new HttpHead("page=2&q=gr%C3%BCn", [new("X-Tenant", "acme")]),
            }
        );

        Assert.Equal("POST /tested/request grün acme", result.Text);
        Assert.Equal(404, result.HttpStatus);
        Assert.Equal([new("X-Reason", "sold out")], result.HttpHeaders);
        Assert.StartsWith("text/plain", result.ContentType, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_for_a_later_retry_passes_through_a_calling_function()
    {
        Assert.Equal(
            TimeSpan.FromSeconds(2.5),
            (await Node.CallAsync("retry_later", "2.5")).RetryAfter
        );
        Assert.Equal(
            TimeSpan.FromSeconds(30),
            (await Node.CallAsync("call", "tested/retry_later 30")).RetryAfter
        );
    }

    [Fact]
    public async Task A_job_appends_output_without_losing_an_item()
    {
        var id = await Node.Services.GetRequiredService<IJobs>().EnqueueAsync("tested/output");

        var items = await Node
            .Services.GetRequiredService<IWorkOutputs>()
            .OfJob(id)
            .FollowAsync()
            .ToListAsync();

        Assert.Equal(
            Enumerable
                .Range(0, 3000)
                .Select(number => $"ä{number}")
                .Prepend("refused \U0001f600")
                .Append("succeeded"),
            items.Select(item => item.Text)
        );
    }

    [Fact]
    public async Task Without_a_request_the_status_is_200()
    {
        var result = await Node.CallAsync("request");
        Assert.Equal(("none", 200), (result.Text, result.HttpStatus));
        Assert.Empty(result.HttpHeaders);
    }

    [Fact]
    public async Task A_failed_commit_condition_is_returned_as_a_result()
    {
        Assert.Equal("committed", await Node.TextAsync("condition", "once_b"));
        Assert.Equal("condition 1 failed", await Node.TextAsync("condition", "once_b"));
    }

    [Fact]
    public async Task A_scan_returns_the_entries_of_all_pages()
    {
        var count = (2 * new KvLimits().PageEntriesMax) + 1;
        var store = Node.Services.GetRequiredKeyedService<IKvStore>("tested");
        var names = Enumerable
            .Range(0, count)
            .Select(n => "page_" + n.ToString("D5", CultureInfo.InvariantCulture))
            .ToList();
        foreach (var some in names.Chunk(500))
        {
            var batch = new KvBatch();
            foreach (var name in some)
            {
                batch.Set((KvKey)name, "x"u8);
            }

            await store.CommitAsync(batch);
        }

        Assert.Equal(
            string.Join(',', names.Select(name => $"{name}=x")),
            await Node.TextAsync("scan", "page_")
        );
    }

    [Fact]
    public async Task Under_a_lock_no_update_is_lost()
    {
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Node.TextAsync("lock", "count_c")));
        Assert.Equal("21", await Node.TextAsync("lock", "count_c"));
    }

    [Fact]
    public async Task A_nested_call_returns_the_result_or_error_of_the_called_function()
    {
        Assert.Equal("hi there", await Node.TextAsync("call", "tested/echo hi there"));
        var result = await Node.CallAsync("call", "tested/fail out of ink");
        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("out of ink", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_starts_a_function_after_the_commit()
    {
        await Node.TextAsync("enqueue", "tested/set item_m sent");
        await Eventually.HoldsAsync(async () => await Node.TextAsync("get", "item_m") == "sent");
    }

    [Fact]
    public async Task Reading_an_undeclared_key_returns_PermissionDenied_and_names_the_key()
    {
        var result = await Node.CallAsync("get", "secret_1");
        Assert.Equal(InvocationStatus.PermissionDenied, result.Status);
        Assert.Contains("secret_1", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("fail", InvocationStatus.Failed)]
    [InlineData("bad_payload", InvocationStatus.BadPayload)]
    public async Task A_failed_call_returns_the_status_and_error_message_of_the_function(
        string function,
        InvocationStatus status
    )
    {
        var result = await Node.CallAsync(function, "out of ink");
        Assert.Equal(status, result.Status);
        Assert.Contains("out of ink", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task At_the_deadline_the_function_is_cancelled()
    {
        await Node.TextAsync("echo", "ready");
        var result = await Node.CallAsync("spin", timeout: TimeSpan.FromSeconds(1));
        Assert.Equal(InvocationStatus.TimedOut, result.Status);
        await Eventually.HoldsAsync(() => Task.FromResult(HasLogged("spin was cancelled")));
    }

    [Fact]
    public async Task A_busy_function_does_not_block_other_calls()
    {
        using var enough = new CancellationTokenSource();
        var busy = Node.CallAsync("busy", ct: enough.Token);
        await Eventually.HoldsAsync(() => Task.FromResult(busy.IsCompleted || HasLogged("busy")));
        Assert.Equal("x", await Node.TextAsync("echo", "x"));
        Assert.False(busy.IsCompleted);
        await enough.CancelAsync();
        Assert.Equal(InvocationStatus.Cancelled, (await busy).Status);
    }

    [Fact]
    public async Task A_drained_process_exits_with_code_0()
    {
        var process = await app.StartAloneAsync();
        process.Connection.Send(new Frame { Drain = new Drain() });
        Assert.Equal(0, await process.Exited);
        process.Kill();
    }

    [Fact]
    public async Task A_process_disconnected_from_its_node_exits_with_code_1()
    {
        var process = await app.StartAloneAsync();
        process.Connection.Dispose();
        Assert.Equal(1, await process.Exited);
        process.Kill();
    }

    private bool HasLogged(string text) =>
        Node.Logs.GetSnapshot().Any(log => log.Message.Contains(text, StringComparison.Ordinal));
}
