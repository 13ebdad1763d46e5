using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows.Cost;

public sealed class LongHistoryTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [DeepRunTheory]
    [InlineData(0, 50_000)]
    [InlineData(1_000_000, 17)]
    [ExpectsLog(LogId.WorkflowStuck, LogId.WorkflowFailed)]
    public async Task A_full_history_holds_the_run_and_has_room_for_cleanup(int bytes, int steps)
    {
        var undone = 0;
        await using var host = await FlowHost.StartAsync(
            async (flow, _) =>
            {
                flow.OnFailure(() => flow.Step("undo", () => Task.FromResult(undone++)));
                try
                {
                    for (var step = 0; ; step++)
                    {
                        if (bytes > 0 || !flow.Changed($"{step}"))
                        {
                            await flow.Step("long", () => Task.FromResult(new string('x', bytes)));
                        }
                    }
                }
                finally
                {
                    await flow.Cleanup(() => flow.Step("close", () => Task.FromResult(undone++)));
                }
            }
        );

        var held = await host.FindAsync(await host.BeginAsync());
        await host.Workflows.CancelAsync(FlowHost.Function, held.Id, Ct);
        await host.Host.RunUntilIdleAsync(Ct).AllowFailedWorkflowsAsync();

        Assert.Equal((WorkflowState.NeedsAttention, steps + 1), (held.State, held.Steps));
        Assert.Contains("Call ContinueAsNew", held.Error);
        Assert.Equal((WorkflowState.Cancelled, 2), ((await host.FindAsync(held.Id)).State, undone));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_held_run_masks_the_results_of_all_turns_and_keeps_its_events_for_the_recheck()
    {
        var isFixed = false;
        await using var host = await FlowHost.StartAsync(
            async (flow, _) =>
            {
                var numbers = "";
                for (var round = 0; round < 12; round++)
                {
                    // The failure collects the sensitive values between a call and its result.
                    var card = flow.Call<Card>("card", round);
                    try
                    {
                        await flow.Step(
                            "fail",
                            () => Task.FromException(new StepFailedException("No."))
                        );
                    }
                    catch (StepFailedException)
                    {
                        numbers += $"{(await card)!.Number} ";
                    }
                }

                var events = isFixed ? "" : throw new InvalidOperationException(numbers);
                while (events.Length < 3)
                {
                    events += await flow.WaitForEvent<string>("next");
                }

                return events;
            },
            waverless =>
                waverless.AddFunction("app/card", (int round) => new Card($"secret{round}"))
        );

        var held = await host.FindAsync(await host.BeginAsync());
        foreach (var letter in "abc")
        {
            await host.RaiseAsync(held.Id, "next", $"{letter}");
        }

        isFixed = true;
        await host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Contains(nameof(InvalidOperationException), held.StackTrace);
        Assert.DoesNotContain("secret", held.StackTrace);
        Assert.Equal("\"abc\"", await host.ResultAsync(held.Id));
    }

    private sealed record Card([property: Sensitive] string Number);
}
