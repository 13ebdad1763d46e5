using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Tenancy;
using Waverless.Workflows;
using static Waverless.Workflows.WorkflowRequestFailure;

namespace Waverless.Testing.Workflows;

public sealed class RequestReplyTests
{
    private const string Function = FlowHost.Function;
    private const int BytesMax = 1024 * 1024;

    [Theory]
    [InlineData(RunStart.Interrupting)]
    [InlineData(RunStart.Strict)]
    [InlineData(RunStart.Current)]
    [ExpectsLog(LogId.EventFailed)]
    public async Task Repeated_requests_are_delivered_once_across_faults_and_ContinueAsNew(
        RunStart start
    )
    {
        await using var host = await StartAsync(SumAsync, start: start);
        host.Host.Faults.Randomize(seed: 7);

        var calls = Task.WhenAll(
            Enumerable.Range(0, 24).Select(n => AskAsync(host, 1, $"r\"ü{n / 2}"))
        );
        for (var round = 0; round < 20; round++)
        {
            await host.AdvanceAsync(TimeSpan.FromMinutes(1));
        }

        var sums = await calls;
        Assert.All(sums.Chunk(2), pair => Assert.Equal(pair[0], pair[1]));
        Assert.Equal(Enumerable.Range(1, 12), sums.Distinct().Order());
        await host.Workflows.TerminateAsync(Function, "w");
        await host.AdvanceAsync(TimeSpan.FromDays(6));
        Assert.Equal(sums[0], await AskAsync(host, 1, "r\"ü0"));
    }

    [Theory]
    [InlineData(RunStart.Strict)]
    [InlineData(RunStart.Current)]
    public async Task Bad_requests_fail_and_leave_the_workflow_running(RunStart start)
    {
        await using var host = await StartAsync(SumAsync, start: start);

        await FailsAsync(Invalid, "as Int32", AskAsync(host, "text"));
        await FailsAsync(Invalid, "as Int32", AskAsync(host, null));
        await FailsAsync(Refused, "negative", AskAsync(host, -1));
        await FailsAsync(
            NotFound,
            "'other'",
            host.Workflows.RequestReplyAsync(Function, "other", "add").AsTask()
        );
        await Assert.ThrowsAsync<ArgumentException>(() => AskAsync(host, 1, "a/b"));
        await Assert.ThrowsAsync<ArgumentException>(() =>
            host.Workflows.RequestReplyAsync(Function, "w", "add", "1}"u8.ToArray()).AsTask()
        );
        Assert.Equal(2, await AskAsync(host, 2, "r"));
        await FailsAsync(Invalid, "its own id", AskAsync(host, 3, "r"));
        await host.AdvanceAsync(TimeSpan.FromDays(8));
        await FailsAsync(Unanswered, "expired", AskAsync(host, 2, "r"));
        Assert.Equal(["wait for the request 'add'"], (await host.FindAsync("w")).WaitsFor);
    }

    [DeepRunFact]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public Task An_end_fails_more_requests_than_one_commit_holds() =>
        The_end_of_a_history_fails_its_requests_also_after_a_restart("Succeeded", 1_002);

    [Theory]
    [InlineData("Succeeded", 2)]
    [InlineData("Failed", 2)]
    [InlineData("Cancelled", 2)]
    [InlineData("Terminated", 2)]
    [InlineData("ContinueAsNew", 1)]
    [ExpectsLog(LogId.WorkflowFailed, LogId.EventsUnread, LogId.DeadLetter)]
    public async Task The_end_of_a_history_fails_its_requests_also_after_a_restart(
        string end,
        int count
    )
    {
        await using var host = await StartAsync(
            async (flow, _) =>
            {
                await flow.WaitForRequest("add");
                await flow.WaitForEvent("end");
                if (end == "ContinueAsNew")
                {
                    flow.ContinueAsNew("");
                }

                return end == "Failed" ? throw new StepFailedException("broken") : "";
            }
        );
        var calls = Enumerable.Range(0, count).Select(n => AskAsync(host, 1, $"{n}")).ToList();
        await ReceivedAsync(host, count);

        await (
            end switch
            {
                "Cancelled" => host.Workflows.CancelAsync(Function, "w"),
                "Terminated" => host.Workflows.TerminateAsync(Function, "w"),
                _ => host.Workflows.RaiseEventAsync(Function, "w", "end"),
            }
        );

        await Task.WhenAll(calls.Select(call => FailsAsync(Unanswered, end, call)));
        await host.Workflows.StartAsync(
            Function,
            "",
            new WorkflowOptions { Id = "w", RestartIfEnded = true }
        );
        await FailsAsync(Unanswered, end, AskAsync(host, 1, $"{count - 1}"));
    }

    [Fact]
    public async Task Requests_and_events_keep_their_order_in_a_race()
    {
        await using var host = await StartAsync(
            async (flow, _) =>
            {
                await flow.WaitForEvent("go");
                for (var events = 0; ; )
                {
                    events += await flow.Race(
                        async () => (await flow.WaitForRequest("add")).Reply(events),
                        () => flow.WaitForEvent("e")
                    );
                }
            }
        );
        List<Task<int>> calls = [];
        while (calls.Count < 3)
        {
            await host.RaiseAsync("w", "e");
            calls.Add(AskAsync(host, null));
            await ReceivedAsync(host, calls.Count);
        }

        await host.RaiseAsync("w", "go");

        Assert.Equal(Enumerable.Range(1, 3), await Task.WhenAll(calls));
    }

    [Theory]
    [InlineData(RunStart.Interrupting)]
    [InlineData(RunStart.Strict)]
    [InlineData(RunStart.Current)]
    public async Task The_loser_of_a_race_releases_its_caller(RunStart start)
    {
        await using var host = await StartAsync(
            async (flow, _) =>
            {
                await flow.Race(
                    async () =>
                    {
                        using var request = await flow.WaitForRequest("add");
                        await flow.WaitForEvent("never");
                    },
                    () => flow.WaitForEvent("win")
                );
                return await SumAsync(flow, "0");
            },
            start: start
        );
        var call = AskAsync(host, 1);
        await ReceivedAsync(host, 1);

        await host.RaiseAsync("w", "win");

        await FailsAsync(Unanswered, "lost a race", call);
        Assert.Equal(4, await AskAsync(host, 4));
    }

    [Fact]
    public async Task A_reply_arrives_while_the_next_step_runs()
    {
        var release = new TaskCompletionSource();
        await using var host = await StartAsync(
            async (flow, _) =>
            {
                (await flow.WaitForRequest("add")).Reply(1);
                var step = flow.Step("slow", () => release.Task);
                (await flow.WaitForRequest("add")).Reply(new string('x', BytesMax));
                await step;
                return "";
            }
        );

        Assert.Equal(1, await AskAsync(host, null));
        await FailsAsync(Unanswered, "expected at most", AskAsync(host, null));
        release.SetResult();
    }

    [Fact]
    public async Task An_unreadable_request_does_not_extend_the_timeout()
    {
        await using var host = await StartAsync(
            async (flow, _) =>
                (await flow.WaitForRequest<string>("add", TimeSpan.FromHours(3)))?.Data ?? "late"
        );

        await host.AdvanceAsync(TimeSpan.FromHours(2));
        await FailsAsync(Invalid, "null", AskAsync(host, null));
        await host.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal("\"late\"", await host.ResultAsync("w"));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_request_outlasts_a_bug_and_its_cancelled_caller()
    {
        await using var host = await StartAsync(
            async (flow, _) =>
            {
                using var request = await flow.WaitForRequest<int>("add");
                throw new InvalidOperationException("bug");
            }
        );
        using var stop = new CancellationTokenSource();
        var call = host
            .Workflows.RequestReplyAsync<int>(Function, "w", "add", 5, "r", stop.Token)
            .AsTask();
        await ReceivedAsync(host, 1);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);

        call = AskAsync(host, 5, "r");
        host.Code = SumAsync;
        await host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal((5, 6), (await call, await AskAsync(host, 1)));
    }

    [Fact]
    public async Task A_full_history_fails_a_request()
    {
        await using var host = await StartAsync(SumAsync, start: RunStart.Strict);
        for (var n = 0; n < 11; n++)
        {
            await host.RaiseAsync("w", "unread", new string('x', BytesMax - 2));
        }

        await FailsAsync(Unanswered, "history is full", AskAsync(host, 1));
    }

    [Fact]
    public async Task A_function_must_send_a_request_outside_its_transaction()
    {
        await using var host = await StartAsync(
            SumAsync,
            add: waverless =>
                waverless.AddFunction(
                    "app/ask",
                    async (string mode, IWorkflows workflows) =>
                    {
                        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                            workflows.RequestReplyAsync(Function, "w", "add").AsTask()
                        );
                        Assert.Contains("OutsideTransaction()", refused.Message);
                        return await workflows
                            .OutsideTransaction()
                            .RequestReplyAsync<int>(Function, "w", "add", 3, mode);
                    }
                )
        );

        Assert.Equal(3, await host.Host.Invoke<int>("app/ask", "r"));
    }

    [Fact]
    public async Task Replies_are_separated_erased_and_imported_with_their_tenant()
    {
        await using var host = await FlowHost.StartAsync(
            SumAsync,
            waverless =>
                waverless.UseTenants(_ => { }).ConfigureApp("app", app => app.Partitions(4))
        );
        var (tenants, type) = (
            host.Host.Services.GetRequiredService<ITenants>(),
            (JsonTypeInfo<int>)JsonSerializerOptions.Web.GetTypeInfo(typeof(int))
        );
        async Task<int> AskAsAsync(string tenant, string start)
        {
            using var scope = TenantScope.Begin(tenant);
            var handle = WorkflowCalls.Get(
                Invocations.FunctionCaller.Create(host.Host.Services),
                Function,
                await host.BeginAsync(start, "w"),
                type
            );
            return await handle.RequestReplyAsync("add", 1, type, type, "r");
        }

        Assert.Equal((11, 21), (await AskAsAsync("a", "10"), await AskAsAsync("b", "20")));
        using var across = TenantScope.BeginAcross();
        using var file = new MemoryStream();
        await tenants.ExportAsync("a", file);
        await tenants.EraseAsync("a");
        await tenants.EraseAsync("b");
        file.Position = 0;
        await tenants.ImportAsync("a", file);

        await Assert.ThrowsAsync<Kv.KvWriteException>(() => AskAsAsync("a", "30"));
        Assert.Equal((11, 31), (await AskAsAsync("a", "10"), await AskAsAsync("b", "30")));
    }

    private static async Task<string> SumAsync(WorkflowContext flow, string input)
    {
        var sum = int.Parse(input);
        for (var round = 0; round < 5; round++)
        {
            using var request = await flow.WaitForRequest<int>("add");
            if (request.Data < 0)
            {
                request.Refuse("negative");
                continue;
            }

            sum += await flow.Step("read", () => Task.FromResult(request.Data));
            request.Reply(sum);
        }

        flow.ContinueAsNew($"{sum}");
        return "";
    }

    private static async Task<FlowHost> StartAsync(
        Func<WorkflowContext, string, Task<string>> code,
        Action<IWaverlessBuilder>? add = null,
        RunStart start = RunStart.Current
    )
    {
        var host = await FlowHost.StartAsync(code, add, start: start);
        await host.BeginAsync("0", "w");
        return host;
    }

    private static Task<int> AskAsync(FlowHost host, object? data, string? requestId = null) =>
        host.Workflows.RequestReplyAsync<int>(Function, "w", "add", data, requestId).AsTask();

    private static Task ReceivedAsync(FlowHost host, int count) =>
        Eventually.HoldsAsync(async () =>
            (await host.Workflows.ReadHistoryAsync(Function, "w"))!.Count(step =>
                step is { Kind: "event", Name: "add/request" }
            ) == count
        );

    private static async Task FailsAsync(WorkflowRequestFailure reason, string text, Task call)
    {
        var failure = await Assert.ThrowsAsync<WorkflowRequestFailedException>(() => call);
        Assert.Contains(text, failure.Message);
        Assert.Equal(reason, failure.Reason);
    }
}
