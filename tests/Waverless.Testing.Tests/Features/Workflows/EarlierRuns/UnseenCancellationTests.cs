using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>In a lenient run, only code that has received the cancellation runs further steps.</summary>
public sealed class UnseenCancellationTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly List<string> _steps = [];

    [Fact]
    public async Task Branches_behind_a_semaphore_do_not_start_but_the_cleanup_runs()
    {
        var state = await CancelAsync(async context =>
        {
            using var gate = new SemaphoreSlim(1);
            async Task ChargeAsync(int number)
            {
                await gate.WaitAsync();
                try
                {
                    await Note(context, $"charge {number}");
                    await context.Sleep(Hour);
                }
                finally
                {
                    gate.Release();
                }
            }

            try
            {
                await Task.WhenAll(Enumerable.Range(0, 1_500).Select(ChargeAsync));
            }
            catch (OperationCanceledException)
            {
                await context.Sleep(Hour);
                await Note(context, "clean up");
                throw;
            }
        });

        Assert.Equal(WorkflowState.Cancelled, state);
        Assert.Equal(["charge 0", "clean up"], _steps);
    }

    [Fact]
    public async Task A_cancellation_during_WhenAny_is_not_treated_as_a_timeout()
    {
        var state = await CancelAsync(async context =>
        {
            context.OnFailure(() => Note(context, "undo"));
            await Task.WhenAny(context.WaitForEvent<int>("go"), context.Sleep(Hour));
            await Task.WhenAll(context.Call("upper", "a"), Note(context, "escalate"));
        });

        Assert.Equal(WorkflowState.Cancelled, state);
        Assert.Equal(["undo"], _steps);
    }

    [Fact]
    public async Task The_caller_of_a_method_that_catches_the_cancellation_continues()
    {
        static async Task TryWaitAsync(WorkflowContext context)
        {
            try
            {
                await context.Sleep(Hour);
            }
            catch (OperationCanceledException)
            {
                // The caller cleans up.
            }
        }

        await CancelAsync(async context =>
        {
            await TryWaitAsync(context);
            await Note(context, "clean up");
        });

        Assert.Equal(["clean up"], _steps);
    }

    [Fact]
    public async Task Cleanup_can_wait_for_another_cancelled_branch()
    {
        await CancelAsync(async context =>
        {
            using var gate = new SemaphoreSlim(0);
            async Task ReleaseAsync()
            {
                await Task.WhenAny(context.Sleep(Hour));
                gate.Release();
            }

            var (pause, other) = (context.Sleep(Hour), ReleaseAsync());
            try
            {
                await pause;
            }
            catch (OperationCanceledException)
            {
                await gate.WaitAsync();
                await Task.WhenAll(other, Note(context, "clean up"));
            }
        });

        Assert.Equal(["clean up"], _steps);
    }

    [Fact]
    public async Task Code_that_checks_the_cancellation_token_can_run_cleanup_steps()
    {
        await CancelAsync(async context =>
        {
            var token = context.CancellationToken;
            await Task.WhenAny(context.Sleep(Hour), context.Sleep(Hour));
            await Note(context, token.IsCancellationRequested ? "clean up" : "escalate");
        });

        Assert.Equal(["clean up"], _steps);
    }

    private static async Task<WorkflowState> CancelAsync(Func<WorkflowContext, Task> code)
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await code(context);
                return "";
            },
            start: RunStart.Lenient
        );
        var id = await flow.BeginAsync();
        await flow.Workflows.CancelAsync(FlowHost.Function, id);
        await flow.AdvanceAsync(Hour * 2);
        return (await flow.FindAsync(id)).State;
    }

    private Task Note(WorkflowContext context, string name) =>
        context.Step(
            name,
            () =>
            {
                _steps.Add(name);
                return Task.CompletedTask;
            }
        );
}
