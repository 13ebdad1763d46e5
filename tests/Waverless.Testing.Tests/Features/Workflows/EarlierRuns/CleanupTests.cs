using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>In a lenient run, a cancellation during a step reaches the code at its next wait.</summary>
[ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
public sealed class CleanupTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<string> _log = [];

    [Theory]
    [InlineData("slow", "slow refund")]
    [InlineData("slow record", "slow record refund")]
    [InlineData("slow+slow", "slow slow refund")]
    public Task A_charge_that_uses_its_token_is_refunded(string steps, string expected) =>
        ExpectAsync(
            expected,
            async flow =>
            {
                await StepsAsync(flow, steps);
                flow.OnFailure(() => Step(flow, "refund"));
            }
        );

    [Theory]
    [InlineData("slow", "a b", "slow a b")]
    [InlineData("b+slow", "a+a c", "b slow a a c")]
    [InlineData("work", "a slow b", "work a slow b")]
    [InlineData("slow wait next", "a", "slow a")]
    public Task The_finally_block_runs(string body, string cleanup, string expected) =>
        ExpectAsync(
            expected,
            async flow =>
            {
                try
                {
                    await StepsAsync(flow, body);
                }
                finally
                {
                    await StepsAsync(flow, cleanup);
                }
            }
        );

    [Fact]
    public Task The_cleanup_can_depend_on_the_result() =>
        ExpectAsync(
            "slow commit unlock",
            async flow =>
            {
                string? result = null;
                try
                {
                    result = await Step(flow, "slow");
                }
                finally
                {
                    await StepsAsync(flow, result is null ? "rollback unlock" : "commit unlock");
                }
            }
        );

    [Fact]
    public Task A_catch_block_handles_a_step_that_fails_after_the_cancellation() =>
        ExpectAsync(
            "failing a b",
            async flow =>
            {
                try
                {
                    await Step(flow, "failing");
                }
                catch (StepFailedException)
                {
                    await StepsAsync(flow, "a b");
                }
            }
        );

    [Fact]
    public Task A_later_event_does_not_overtake_the_cancellation() =>
        ExpectAsync(
            "slow",
            async flow =>
            {
                await Step(flow, "slow");
                await flow.WaitForEvent("approved");
                await Step(flow, "ship");
            }
        );

    [Fact]
    public Task A_loop_of_steps_is_cancelled_after_half_of_the_timeout() =>
        ExpectAsync(
            "slow slow slow slow",
            async flow =>
            {
                while (true)
                {
                    await Step(flow, "slow");
                }
            }
        );

    [Fact]
    public Task No_step_runs_after_a_cancelled_WhenAny() =>
        ExpectAsync(
            "",
            async flow =>
            {
                var first = await Task.WhenAny(flow.Sleep(Second * 9), flow.Sleep(Second * 10));
                await Step(flow, "release");
                await first;
            }
        );

    [Fact]
    public async Task A_cancellation_keeps_only_the_waiting_calls_of_the_cleanup()
    {
        var send = FlowTarget.ForFunction("app/send");
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await Task.WhenAll(
                    Enumerable.Range(0, 3).Select(number => SendAsync(context, number))
                );
                return "";
            },
            waverless =>
                waverless.AddFunction(
                    "app/send",
                    (string text) => _log.Enqueue(text),
                    f => f.OnMessage()
                ),
            start: RunStart.Lenient
        );
        await flow.Host.Flow.PauseAsync(send);
        var id = await flow.BeginAsync();

        await flow.Workflows.CancelAsync(FlowHost.Function, id);
        await flow.AdvanceAsync(Second * 5);
        await flow.Host.Flow.ResumeAsync(send);
        await flow.AdvanceAsync(Second * 5);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(["free", "free", "free"], _log);
    }

    private static async Task SendAsync(WorkflowContext flow, int number)
    {
        try
        {
            await (number == 1 ? Task.CompletedTask : flow.Call("send", "mail"));
        }
        finally
        {
            await flow.Call("send", "free");
        }
    }

    private async Task ExpectAsync(string expected, Func<WorkflowContext, Task> code)
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                context.OnFailure(() => context.Sleep(Second));
                await code(context);
                await StepsAsync(context, "wait after");
                return "";
            },
            start: RunStart.Lenient
        );
        var id = await flow.StartRunAsync();
        await flow.AdvanceAsync(Second);

        await flow.Workflows.CancelAsync(FlowHost.Function, id);
        await flow.Workflows.RaiseEventAsync(FlowHost.Function, id, "approved", true);
        await flow.AdvanceAsync(Second * 60);

        Assert.Equal(expected, string.Join(' ', _log));
        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
    }

    // '+' joins parallel steps.
    private async Task StepsAsync(WorkflowContext flow, string names)
    {
        foreach (var name in names.Split(' '))
        {
            await (
                name == "wait"
                    ? flow.Sleep(Second * 30)
                    : Task.WhenAll(name.Split('+').Select(one => Step(flow, one)))
            );
        }
    }

    private Task<string> Step(WorkflowContext flow, string name) =>
        flow.Step(
            name,
            async ct =>
            {
                _log.Enqueue(name);
                var time = flow.Services.GetRequiredService<TimeProvider>();
                await Task.Delay(Second * (name is "slow" or "failing" ? 4 : 0), time, ct);
                return name == "failing" ? throw new StepFailedException("Declined.") : name;
            }
        );
}
