using Microsoft.Extensions.DependencyInjection;
using Waverless.Outputs;
using Waverless.Search;
using Waverless.Workflows;

#pragma warning disable WVL026, WVL044 // The workflows call methods of the test, and repeat names.

namespace Waverless.Testing.Workflows.Retries;

/// <summary>A retry begins at the first undone step, and renews only the ids of undone steps.</summary>
[ExpectsLog(LogId.WorkflowFailed)]
public sealed class RetryIdTests : IAsyncDisposable
{
    private const string Id = "one";

    private readonly List<(string Name, Guid Key)> _requests = [];
    private readonly HashSet<string> _down = ["ship"];
    private FlowHost _flow = null!;

    /// <summary>The requests in order. Each has the number of its key among the keys of its name.</summary>
    private string Requests =>
        string.Join(
            ' ',
            _requests.Select(one => $"{one.Name}{KeysOf(one.Name).IndexOf(one.Key) + 1}")
        );

    public ValueTask DisposeAsync() => _flow.DisposeAsync();

    [Theory]
    [InlineData(RunStart.Interrupting, false)]
    [InlineData(RunStart.Strict, true)]
    [InlineData(RunStart.Current, false)]
    [InlineData(RunStart.Current, true)]
    public async Task Only_undone_steps_and_their_compensations_get_new_ids(
        RunStart start,
        bool usesGuids
    )
    {
        await FailAsync(
            async flow =>
            {
                await Send(flow, "check", usesGuids);
                await flow.Compensable(
                    () => Send(flow, "pay", usesGuids),
                    () => Send(flow, "refund", usesGuids)
                );
                await Send(flow, "mail", usesGuids);
                await Send(flow, "ship", usesGuids);
            },
            start
        );
        await RetryAllAsync();
        _down.Clear();
        await RetryAllAsync();

        Assert.Equal(
            "check1 pay1 mail1 ship1 refund1 pay2 mail1 ship1 refund2 pay3 mail1 ship1",
            Requests
        );
        Assert.Equal(WorkflowState.Succeeded, (await _flow.FindAsync(Id)).State);
    }

    [Theory]
    [InlineData(true, "check1 pay1 ship1 refund1 check1 pay2 ship1 refund2")]
    [InlineData(false, "check1 pay1 ship1 refund1 pay1 ship1 refund2")]
    public async Task An_id_from_before_another_step_is_renewed_only_inside_the_work(
        bool isInside,
        string requests
    )
    {
        await FailAsync(async flow =>
        {
            Guid? earlier = isInside ? null : await CheckAsync();
            await flow.Compensable(
                async () =>
                {
                    var key = earlier ?? await CheckAsync();
                    await flow.Step("pay", () => RequestAsync("pay", key));
                },
                () => Send(flow, "refund")
            );
            await Send(flow, "ship");

            async Task<Guid> CheckAsync()
            {
                var key = flow.NewGuid();
                await flow.Step("check", () => RequestAsync("check", Guid.Empty));
                return key;
            }
        });
        await RetryAllAsync();

        Assert.Equal(requests, Requests);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("output")]
    [InlineData("change")]
    public async Task A_bare_compensation_and_its_named_step_get_new_ids(string between)
    {
        await FailAsync(async flow =>
        {
            await Send(flow, "pay", usesGuid: true);
            await (between == "output" ? flow.AppendOutput("Paid") : Task.CompletedTask);
            _ = between == "change" && flow.Changed("fix");
            var key = flow.NewGuid();
            flow.OnFailure(() => flow.Step("refund", () => RequestAsync("refund", key)));
            await Send(flow, "ship", usesGuid: true);
        });
        await RetryUndoneAsync(1);

        Assert.Equal("pay1 ship1 refund1 pay2 ship1 refund2", Requests);
    }

    [Theory]
    [InlineData("start")]
    [InlineData("pause")]
    [InlineData("compensated step")]
    public async Task A_compensation_without_a_step_of_its_own_is_reported(string before)
    {
        await FailAsync(async flow =>
        {
            await (
                before switch
                {
                    "pause" => flow.Sleep(TimeSpan.Zero),
                    "start" => Task.CompletedTask,
                    _ => flow.Compensable(() => Send(flow, "pay"), () => Send(flow, "refund")),
                }
            );
            flow.OnFailure(() => Send(flow, "release"));
            await Send(flow, "ship");
        });
        var requests = Requests;

        var done = await RetryAllAsync();

        var failure = Assert.Single(await Bulk().ListFailuresAsync(done.Id));
        Assert.Contains("does not show which step it has undone", failure.Error);
        Assert.Equal(failure.Error, (await PlanAsync()).Obstacle);
        Assert.Equal(requests, Requests);
    }

    [Fact]
    public async Task Steps_that_succeed_together_can_each_have_a_bare_compensation()
    {
        await FailAsync(async flow =>
        {
            await Task.WhenAll(Send(flow, "pay"), Send(flow, "book"));
            flow.OnFailure(() => Send(flow, "refund"));
            flow.OnFailure(() => Send(flow, "release"));
            await Send(flow, "ship");
        });
        await RetryUndoneAsync(1, 2);

        Assert.Equal(
            [2, 2, 2, 2, 1],
            "pay book refund release ship".Split().Select(name => KeysOf(name).Count)
        );
    }

    [Fact]
    public async Task Steps_with_one_name_and_their_compensations_have_keys_of_their_own()
    {
        await FailAsync(async flow =>
        {
            for (var i = 0; i < 2; i++)
            {
                await flow.Compensable(() => Send(flow, "pay"), () => Send(flow, "refund"));
            }

            await Send(flow, "ship");
        });
        await RetryAllAsync();

        Assert.Equal("pay1 pay2 ship1 refund1 refund2 pay3 pay4 ship1 refund3 refund4", Requests);
    }

    [Theory]
    [InlineData(1, "pay1 book1 ship1 release1 refund1 pay1 book2 ship1")]
    [InlineData(5, "pay1 book1 ship1 release1 refund1 refund1")]
    public async Task A_step_whose_compensation_has_failed_keeps_its_key(long step, string requests)
    {
        _down.Add("refund");
        await FailAsync(async flow =>
        {
            await flow.Compensable(() => Send(flow, "pay"), () => Send(flow, "refund"));
            await flow.Compensable(() => Send(flow, "book"), () => Send(flow, "release"));
            await Send(flow, "ship");
        });
        Assert.Contains("a compensation failed", (await PlanAsync()).Obstacle);
        _down.Clear();

        Assert.True(await _flow.Workflows.RetryAsync(FlowHost.Function, Id, step));
        await _flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(requests, Requests);
    }

    [Fact]
    public async Task A_failed_step_that_began_before_the_undone_step_runs_again()
    {
        await FailAsync(flow =>
            Task.WhenAll(
                Send(flow, "ship"),
                flow.Compensable(() => Send(flow, "pay"), () => Send(flow, "refund"))
            )
        );
        _down.Clear();
        await RetryAllAsync();

        Assert.Equal(WorkflowState.Succeeded, (await _flow.FindAsync(Id)).State);
        Assert.Equal([1, 2, 1], "ship pay refund".Split().Select(name => KeysOf(name).Count));
    }

    [Theory]
    [InlineData(RunStart.Strict)]
    [InlineData(RunStart.Current)]
    public async Task A_compensation_that_returns_has_undone_its_step_despite_a_lost_branch(
        RunStart start
    )
    {
        await FailAsync(
            async flow =>
            {
                await flow.Compensable(
                    () => Send(flow, "pay"),
                    () =>
                        flow.Race(
                            () => Send(flow, "refund"),
                            () => flow.Sleep(TimeSpan.FromDays(1))
                        )
                );
                await Send(flow, "ship");
            },
            start
        );
        await RetryAllAsync();

        Assert.Equal("pay1 ship1 refund1 pay2 ship1 refund2", Requests);
    }

    [Fact]
    public async Task A_compensation_that_returns_has_undone_its_step_despite_a_handled_failure()
    {
        _down.Add("void");
        await FailAsync(async flow =>
        {
            await flow.Compensable(() => Send(flow, "pay"), () => VoidOrRefundAsync(flow));
            await Send(flow, "ship");
        });
        _down.Clear();
        await _flow.Workflows.RetryAsync(FlowHost.Function, Id, step: 1);
        await _flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("pay1 ship1 void1 refund1 pay2 ship1", Requests);

        async Task VoidOrRefundAsync(WorkflowContext flow)
        {
            try
            {
                await Send(flow, "void");
            }
            catch (StepFailedException)
            {
                await Send(flow, "refund");
            }
        }
    }

    [Fact]
    public async Task A_step_that_failed_before_the_undone_step_began_runs_again()
    {
        await FailAsync(flow => Task.WhenAll(PayLaterAsync(flow), Send(flow, "ship")));
        _down.Clear();
        await RetryAllAsync();

        Assert.Equal("ship1 pay1 refund1 ship1 pay2", Requests);

        async Task PayLaterAsync(WorkflowContext flow)
        {
            await flow.Sleep(TimeSpan.FromSeconds(10));
            await flow.Compensable(() => Send(flow, "pay"), () => Send(flow, "refund"));
        }
    }

    [Fact]
    public async Task A_plan_lists_the_repeated_steps_and_changes_nothing()
    {
        await FailAsync(async flow =>
        {
            await Send(flow, "check");
            await flow.Compensable(() => Send(flow, "pay"), () => Send(flow, "refund"));
            await Send(flow, "mail");
            await Send(flow, "ship");
        });

        var plan = await PlanAsync();

        Assert.Equal((2, null), (plan.Step, plan.Obstacle));
        Assert.Equal(
            [("pay", true), ("mail", false), ("ship", false)],
            plan.Steps.Select(step => (step.Name, step.IsUndone))
        );
        Assert.Equal(4, (await PlanAsync(0)).Steps.Count);
        Assert.Equal("refund", Assert.Single((await PlanAsync(5)).Steps).Name);
        Assert.Contains("Retry from step 2", (await PlanAsync(3)).Obstacle);
        Assert.Contains("has no step 9", (await PlanAsync(9)).Obstacle);
        Assert.Null(await _flow.Workflows.PlanRetryAsync(FlowHost.Function, "other"));
        Assert.Equal(WorkflowState.Failed, (await _flow.FindAsync(Id)).State);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task The_key_is_refused_outside_of_a_step()
    {
        _flow = await FlowHost.StartAsync((flow, _) => Task.FromResult($"{KeyOf(flow)}"));

        await _flow.BeginAsync(id: Id);

        Assert.Contains("IdempotencyKey outside of a step", (await _flow.FindAsync(Id)).Error);

        static Guid KeyOf(object flow) => ((WorkflowContext)flow).IdempotencyKey;
    }

    private List<Guid> KeysOf(string name) =>
        [.. _requests.Where(one => one.Name == name).Select(one => one.Key).Distinct()];

    private Task Send(WorkflowContext flow, string name, bool usesGuid = false)
    {
        Guid? key = usesGuid ? flow.NewGuid() : null;
        return flow.Step(name, () => RequestAsync(name, key ?? flow.IdempotencyKey));
    }

    private Task RequestAsync(string name, Guid key)
    {
        lock (_requests)
        {
            _requests.Add((name, key));
        }

        return _down.Contains(name) ? throw new StepFailedException("Closed.") : Task.CompletedTask;
    }

    private async Task FailAsync(
        Func<WorkflowContext, Task> code,
        RunStart start = RunStart.Current
    )
    {
        _flow = await FlowHost.StartAsync(
            async (flow, _) =>
            {
                await code(flow);
                return "";
            },
            start: start
        );
        await _flow.BeginAsync(id: Id);
        await _flow.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(WorkflowState.Failed, (await _flow.FindAsync(Id)).State);
    }

    private async Task RetryUndoneAsync(params long[] undone)
    {
        Assert.True(await _flow.Workflows.RetryUndoneAsync(FlowHost.Function, Id, undone));
        await _flow.AdvanceAsync(TimeSpan.FromMinutes(1));
    }

    private IBulkActions Bulk() => _flow.Host.Services.GetRequiredService<IBulkActions>();

    private async Task<WorkflowRetryPlan> PlanAsync(long? step = null) =>
        (await _flow.Workflows.PlanRetryAsync(FlowHost.Function, Id, step))!;

    private async Task<BulkOperation> RetryAllAsync()
    {
        var counted = await Bulk().PrepareAsync(new WorkflowSearch(), BulkAction.Retry);
        var done = await Bulk().RunAsync(counted.Id);
        await _flow.AdvanceAsync(TimeSpan.FromMinutes(1));
        return done;
    }
}
