using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Workflows;

namespace Waverless.Lifecycles;

public sealed class WorkflowIdTests
{
    private const string Flow = "shop/pay";
    private static readonly WorkflowOptions Once = new() { Id = "1", PartitionKey = "acme" };
    private static readonly WorkflowOptions Again = Once with { RestartIfEnded = true };

    private readonly Sim _sim = new();
    private SimNode _node = null!;
    private Func<FunctionContext, Task> _request = null!;
    private Func<WorkflowContext, Task> _code = flow => flow.WaitForEvent("go");
    private bool _isWorkflow = true;

    public static TheoryData<string> Requests => ["start", "restart", "event", "cancel"];

    private NodeWorkflows Flows => _node.Node.Workflows;

    [Theory]
    [MemberData(nameof(Requests))]
    [ExpectsLog(LogId.FunctionThrew)]
    public void The_sender_of_another_key_gets_an_error(string request) =>
        Run(async () =>
        {
            await StartAsync(Once);

            Assert.Matches("'acme'.*'globex'", await SendAsync(request, "globex"));
            Assert.Equal("Running acme", await StateAsync());
            Assert.Null(await SendAsync(request, "acme"));
        });

    [Theory]
    [MemberData(nameof(Requests))]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public void A_request_of_another_key_behind_a_queued_start_becomes_a_dead_letter(
        string request
    ) =>
        Run(async () =>
        {
            var steps = 0;
            _code = async flow =>
            {
                await flow.Step("work", async () => await _sim.DelayAsync(100 * Count()));
                await flow.WaitForEvent("go");
            };
            await PauseAsync(true);
            await SendAsync("start", "acme");
            Assert.Null(await SendAsync(request, "globex"));
            await PauseAsync(false);

            Assert.Equal(("Running acme", 1), (await StateAsync(), steps));
            var letter = Assert.Single((await _node.Node.DeadLetters.ListAsync(new())).Letters);
            Assert.Matches("'acme'.*'globex'", letter.LastError?.Text);
            await SendAsync("event", "acme");
            Assert.Equal("Succeeded acme", await StateAsync());

            int Count() => ++steps;
        });

    [Fact]
    public void A_sender_with_another_kind_of_key_reaches_the_workflow() =>
        Run(async () =>
        {
            await StartAsync(Once);
            Assert.Null(await SendAsync("event", "ann", kind: "user"));
            Assert.Equal("Succeeded acme", await StateAsync());
        });

    [Fact]
    public void An_id_keeps_its_key_until_its_status_expires() =>
        Run(async () =>
        {
            var other = Again with { PartitionKey = "globex" };
            await StartAsync(Once);
            await Flows.TerminateAsync(Flow, "1");
            Assert.Equal("Terminated acme", await StateAsync());

            await Assert.ThrowsAsync<ArgumentException>(() => StartAsync(other));
            _sim.Time.Advance(TimeSpan.FromDays(8));
            Assert.True(await StartAsync(other));
        });

    [Fact]
    public void A_duplicate_start_does_not_outlive_the_status() =>
        Run(async () =>
        {
            await StartAsync(Once);
            await Flows.TerminateAsync(Flow, "1");
            await StateAsync();
            var commits = 0;
            _node.Engine.CrashBefore = (_, _) => ++commits == 2;
            _ = SendAsync("start", "acme");
            await _sim.DelayAsync(100);
            _node.Crash();
            _sim.Time.Advance(TimeSpan.FromDays(8));
            await BootAsync();

            Assert.Null(await StateAsync());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void TryStart_replaces_a_run_directly_after_its_termination(bool isPaused) =>
        Run(async () =>
        {
            await PauseAsync(isPaused);
            for (var round = 0; round < 5; round++)
            {
                Assert.True(await StartAsync(Again));
                Assert.False(await StartAsync(Again));
                Assert.True(await Flows.TerminateAsync(Flow, "1"));
            }

            await StateAsync();
            await SendAsync("restart", "acme");
            Assert.False(await StartAsync(Again));
            await _sim.DelayAsync(10);
            Assert.True(await Flows.TerminateAsync(Flow, "1"));
            Assert.True(await StartAsync(Again));
        });

    [Fact]
    public void TryStart_does_not_wait_for_a_run_that_was_retried_after_its_termination() =>
        Run(async () =>
        {
            await StartAsync(Once);
            await StateAsync();
            await Flows.TerminateAsync(Flow, "1");
            await StateAsync();

            Assert.True(await Flows.RetryAsync(Flow, "1", step: 0));
            Assert.False(await StartAsync(Again));
        });

    [Fact]
    public void A_restart_follows_a_cancellation_that_arrives_after_the_success() =>
        Run(async () =>
        {
            await StartAsync(Once);
            await StateAsync();

            await Task.WhenAll(
                Flows.RaiseEventAsync(Flow, "1", "go").AsTask(),
                Flows.CancelAsync(Flow, "1").AsTask(),
                Flows.StartAsync(Flow, new Bill("acme"), Again).AsTask()
            );

            Assert.Equal("Running acme", await StateAsync());
        });

    [Theory]
    [InlineData("acme")]
    [InlineData("1")]
    public void A_duplicate_of_a_queued_start_does_not_run_after_a_long_outage(string key) =>
        Run(async () =>
        {
            var runs = 0;
            _code = _ => Task.FromResult(++runs);
            await PauseAsync(true);
            for (var i = 0; i < 3; i++)
            {
                await SendAsync("start", key);
            }

            _node.Engine.CrashAfter = (_, commit) => StoresHistory(commit);
            await PauseAsync(false);
            await _sim.DelayAsync(500);
            _node.Crash();
            _sim.Time.Advance(TimeSpan.FromDays(8));
            await BootAsync();

            Assert.Equal((null, 1), (await StateAsync(), runs));
            await SendAsync("start", key);
            Assert.Equal(($"Succeeded {key}", 2), (await StateAsync(), runs));
        });

    [Fact]
    public void TryStart_throws_if_the_termination_does_not_run() =>
        Run(async () =>
        {
            await StartAsync(Once);
            await StateAsync();

            // A termination that has become a dead letter leaves only its marker.
            var createdMs = (await Flows.FindAsync(Flow, "1"))!.CreatedAt.ToUnixTimeMilliseconds();
            var commit = new Commit();
            commit.Put(
                StartMarkers.TerminationOf("pay", "1"),
                new WorkflowInput(WorkflowInputKind.Terminate, createdMs).Encode(),
                KeyArea.System
            );
            await _node.Engine.CommitAsync(
                _node.Node.Catalog.Current.Apps["shop"].Partitions.IdOfValue("1"),
                commit,
                default
            );

            await Assert.ThrowsAsync<TimeoutException>(() => StartAsync(Again));
            await Flows.TerminateAsync(Flow, "1");
            Assert.True(await StartAsync(Again));
        });

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public void A_job_fails_if_its_function_has_become_a_workflow()
    {
        _isWorkflow = false;
        Run(async () =>
        {
            await PauseAsync(true);
            var id = await _node.Node.Jobs.EnqueueJsonAsync(Flow, new Bill("acme"));
            _node.Crash();
            _isWorkflow = true;
            await BootAsync();
            await PauseAsync(false);

            Assert.Contains("is a workflow", (await _node.Node.Jobs.WaitAsync(id))!.Error);
            Assert.Empty((await Flows.ListAsync()).Workflows);
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public void ContinueAsNew_keeps_all_open_calls_and_fails_above_their_limit() =>
        Run(async () =>
        {
            _code = async flow =>
            {
                var count = await flow.WaitForEvent<int>("go");
                _ = Task.WhenAll(
                    Enumerable.Range(0, count).Select(_ => flow.Call("tenant", new Bill("acme")))
                );
                flow.ContinueAsNew(new Bill("acme"));
            };
            await PauseAsync(true, "tenant");
            await StartAsync(Once);
            await Flows.RaiseEventAsync(Flow, "1", "go", WorkflowLimits.EarlierCallsMax);
            await StateAsync();
            Assert.Equal(
                WorkflowLimits.EarlierCallsMax,
                (await Flows.FindAsync(Flow, "1"))!.EarlierCalls.Length
            );

            await Flows.RaiseEventAsync(Flow, "1", "go", 1);

            Assert.Contains("open children and calls", (await Flows.WaitAsync(Flow, "1"))!.Error);
        });

    private Task<bool> StartAsync(WorkflowOptions options) =>
        Flows.TryStartAsync(Flow, new Bill(options.PartitionKey!), options).AsTask();

    private async Task<string?> StateAsync()
    {
        await _sim.DelayAsync(3_000);
        return await Flows.FindAsync(Flow, "1") is { } found
            ? $"{found.State} {found.PartitionKey}"
            : null;
    }

    private async Task PauseAsync(bool isPaused, string function = "pay") =>
        await _node.Node.RuleStore.ChangeAsync(
            new("shop", function, null),
            rule => rule with { IsPaused = isPaused },
            default
        );

    private async Task<string?> SendAsync(string request, string key, string kind = "tenant")
    {
        _request = context =>
            request switch
            {
                "event" => context.RaiseWorkflowEventAsync(Flow, "1", "go").AsTask(),
                "cancel" => context.CancelWorkflowAsync(Flow, "1").AsTask(),
                _ => context
                    .StartWorkflowAsync(
                        Flow,
                        new Bill(key),
                        new() { Id = "1", RestartIfEnded = request == "restart" }
                    )
                    .AsTask(),
            };
        return (await _node.CallAsync($"shop/{kind}", $$"""{"{{kind}}":"{{key}}"}""")).Error;
    }

    private void Run(Func<Task> test) =>
        _sim.Run(async () =>
        {
            await BootAsync();
            await test();
        });

    private static bool StoresHistory(Commit commit)
    {
        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (operation.Key.IndexOf("workflow-history/"u8) >= 0)
            {
                return true;
            }
        }

        return false;
    }

    private async Task BootAsync()
    {
        FunctionRegistration[] functions =
        [
            !_isWorkflow
                ? FunctionRegistration.ForDelegate(
                    Flow,
                    (Bill _) => 1,
                    f => f.OnMessage().PartitionBy("tenant")
                )
                : WorkflowFunction.Create(
                    Flow,
                    (flow, _) => _code(flow),
                    WebJson.TypeOf<Bill>(),
                    f => f.PartitionBy("tenant")
                ),
            Sender("tenant"),
            Sender("user"),
        ];
        _node = await _sim.BootAsync(new ManagedFunctions(functions, _ => 1));

        FunctionRegistration Sender(string kind) =>
            FunctionRegistration.ForDelegate(
                $"shop/{kind}",
                (Bill _, FunctionContext context) => _request(context),
                f => f.Rpc().PartitionBy(kind).Sends(Flow)
            );
    }

    private sealed record Bill(string? Tenant = null, string? User = null);
}
