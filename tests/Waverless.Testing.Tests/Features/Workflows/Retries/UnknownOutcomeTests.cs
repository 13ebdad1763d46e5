using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Search;
using Waverless.Workflows;

#pragma warning disable WVL026 // The workflows call methods of the test.

namespace Waverless.Testing.Workflows.Retries;

/// <summary>A step that may have had its effect is undone, or holds its workflow.</summary>
[ExpectsLog(LogId.WorkflowFailed, LogId.StepRetried)]
public sealed class UnknownOutcomeTests : IAsyncDisposable
{
    private const string Id = "one";

    private readonly KeyedBank _bank = new()
    {
        Failure = new TimeoutException(),
        IsShippingClosed = false,
    };
    private FlowHost _flow = null!;
    private int _undone;

    public ValueTask DisposeAsync() => _flow.DisposeAsync();

    [Theory]
    [InlineData("timeout", "none", true)]
    [InlineData("connection", "none", true)]
    [InlineData("status 400", "none", false)]
    [InlineData("status 400", "key", false)]
    [InlineData("status 400", "guid", false)]
    [InlineData("status 409", "key", true)]
    [InlineData("other", "none", false)]
    [InlineData("other", "key", true)]
    [InlineData("other", "guid", true)]
    [InlineData("refusal", "key", false)]
    [InlineData("refusal", "guid", false)]
    public async Task The_compensation_of_a_failed_step_runs_only_if_its_outcome_is_unknown(
        string failure,
        string ids,
        bool isUndone
    )
    {
        _bank.Failure = failure switch
        {
            "timeout" => new TimeoutException(),
            "connection" => new InvalidOperationException("", new HttpRequestException()),
            "status 400" => new HttpRequestException("", null, HttpStatusCode.BadRequest),
            "status 409" => new HttpRequestException("", null, HttpStatusCode.Conflict),
            "refusal" => new StepFailedException("Declined."),
            _ => new InvalidOperationException(),
        };

        await BeginAsync(flow =>
        {
            var own = ids == "guid" ? flow.NewGuid() : default;
            return flow.Compensable(
                () =>
                    flow.Step(
                        "pay",
                        () => _bank.PayAsync("a", ids == "key" ? flow.IdempotencyKey : own)
                    ),
                () => CountUndo(flow)
            );
        });

        Assert.Equal((WorkflowState.Failed, isUndone ? 1 : 0), (await StateAsync(), _undone));
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(false, true, 1)]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 1)]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task The_outcome_of_a_call_that_threw_is_unknown_with_an_id_or_a_lost_response(
        bool hasId,
        bool isLost,
        int undone
    )
    {
        _bank.Failure = new InvalidOperationException(
            "",
            isLost ? new HttpRequestException() : null
        );

        await Assert.ThrowsAsync<FailedEventsException>(() =>
            BeginAsync(flow =>
                flow.Compensable(
                    () => flow.Call("app/pay", hasId ? flow.NewGuid() : default),
                    () => CountUndo(flow)
                )
            )
        );

        Assert.Equal((WorkflowState.Failed, undone), (await StateAsync(), _undone));
    }

    [Fact]
    public async Task A_step_whose_result_cannot_be_stored_is_undone()
    {
        var result = new string('x', 8 << 20);

        await BeginAsync(flow =>
            flow.Compensable(
                () => flow.Step("pay", () => Task.FromResult(result)),
                () => CountUndo(flow)
            )
        );

        Assert.Equal((WorkflowState.Failed, 1), (await StateAsync(), _undone));
    }

    [Fact]
    public async Task A_lost_payment_is_undone_by_its_key_and_made_again_by_a_retry()
    {
        await BeginAsync(PayAndUndoByKey);
        Assert.Equal(0, _bank.BalanceOf("a"));

        _bank.Failure = null;
        var plan = await _flow.Workflows.PlanRetryAsync(FlowHost.Function, Id);
        await _flow.Workflows.RetryAsync(FlowHost.Function, Id, plan!.Step);
        await AdvanceAsync();

        Assert.Equal((WorkflowState.Succeeded, 1), (await StateAsync(), _bank.BalanceOf("a")));
    }

    [Fact]
    public async Task A_cancellation_between_two_attempts_undoes_the_step()
    {
        await BeginAsync(PayAndUndoByKey, waits: false);
        Assert.Equal(1, _bank.BalanceOf("a"));

        await _flow.Workflows.CancelAsync(FlowHost.Function, Id);
        await AdvanceAsync();

        Assert.Equal((WorkflowState.Cancelled, 0), (await StateAsync(), _bank.BalanceOf("a")));
    }

    [Fact]
    public async Task A_run_from_before_2_0_does_not_undo_a_failed_step()
    {
        await BeginAsync(PayAndUndoByKey, RunStart.Scoped);

        Assert.Equal((WorkflowState.Failed, 1), (await StateAsync(), _bank.BalanceOf("a")));
    }

    [Theory]
    [InlineData("retry", WorkflowState.Succeeded, 1, 0)]
    [InlineData("deploy", WorkflowState.Failed, 0, 1)]
    [InlineData("cancel", WorkflowState.Cancelled, 1, 1)]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_compensation_that_needs_the_result_holds_the_run_until_an_operator_acts(
        string action,
        WorkflowState state,
        int balance,
        int undone
    )
    {
        var isByKey = false;
        await BeginAsync(async flow =>
        {
            await flow.Compensable(
                () => flow.Step("book", () => Task.CompletedTask),
                () => CountUndo(flow)
            );
            await (
                isByKey
                    ? PayAndUndoByKey(flow)
                    : flow.Compensable(
                        () => Pay(flow),
                        account => flow.Step("refund", () => _bank.RefundAsync(account, default))
                    )
            );
        });
        var held = await _flow.FindAsync(Id);
        Assert.Equal((WorkflowState.NeedsAttention, 0), (held.State, _undone));
        Assert.Contains("stopped at step 2 and may have had an effect", held.Error);
        var plan = await _flow.Workflows.PlanRetryAsync(FlowHost.Function, Id);
        var refusal = await Assert.ThrowsAsync<ArgumentException>(async () =>
            await _flow.Workflows.RetryAsync(FlowHost.Function, Id)
        );
        Assert.Equal((held.Error, held.Error), (plan!.Obstacle, refusal.Message));
        var bulk = _flow.Host.Services.GetRequiredService<IBulkActions>();
        var counted = await bulk.PrepareAsync(new WorkflowSearch(), BulkAction.Retry);
        await bulk.RunAsync(counted.Id);
        Assert.Equal(held.Error, Assert.Single(await bulk.ListFailuresAsync(counted.Id)).Error);

        _bank.Failure = null;
        isByKey = action == "deploy";
        await (
            action == "cancel"
                ? _flow.Workflows.CancelAsync(FlowHost.Function, Id)
                : _flow.Workflows.RetryAsync(FlowHost.Function, Id, action == "retry" ? 2 : null)
        );
        await AdvanceAsync();

        Assert.Equal((state, balance, undone), (await StateAsync(), _bank.BalanceOf("a"), _undone));
    }

    private Task<string> Pay(WorkflowContext flow) =>
        flow.Step("pay", () => _bank.PayAsync("a", flow.IdempotencyKey));

    private Task<string> PayAndUndoByKey(WorkflowContext flow) =>
        flow.Compensable(
            () => Pay(flow),
            () => flow.Step("void", () => _bank.VoidAsync(flow.UndoneIdempotencyKey))
        );

    private Task<int> CountUndo(WorkflowContext flow) =>
        flow.Step("undo", () => Task.FromResult(++_undone));

    private async Task<WorkflowState> StateAsync() => (await _flow.FindAsync(Id)).State;

    private Task AdvanceAsync() => _flow.AdvanceAsync(TimeSpan.FromHours(1));

    private async Task BeginAsync(
        Func<WorkflowContext, Task> code,
        RunStart start = RunStart.Current,
        bool waits = true
    )
    {
        _flow = await FlowHost.StartAsync(
            async (flow, _) =>
            {
                await code(flow);
                return "";
            },
            waverless =>
                waverless.AddFunction(
                    "app/pay",
                    (Guid key) => _bank.PayAsync("a", key),
                    f => f.OnMessage().Retry(attempts: 1)
                ),
            start: start
        );
        await _flow.BeginAsync(id: Id);
        await (waits ? AdvanceAsync() : Task.CompletedTask);
    }
}
