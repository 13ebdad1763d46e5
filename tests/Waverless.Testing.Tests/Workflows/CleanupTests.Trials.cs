using Microsoft.Extensions.Logging;

namespace Waverless.Testing.Workflows;

public sealed partial class CleanupTests
{
    [Fact]
    public async Task A_trial_has_no_effects()
    {
        var trials = 0;
        await ExpectAsync(
            "slow",
            async flow =>
            {
                try
                {
                    await Step(flow, "slow");
                }
                catch (Exception failure) when (failure is not OperationCanceledException)
                {
                    trials++;
                    flow.Logger.Log(LogLevel.Warning, default, "trial", null, (text, _) => text);
                    flow.StartDetached("flow", "");
                    await Task.WhenAll(Step(flow, "step"), flow.Call("note", "call"));
                    throw;
                }
            }
        );

        Assert.NotEqual(0, trials);
        Assert.DoesNotContain("trial", _warnings);
    }

    [Fact]
    public Task A_loop_that_polls_a_step_does_not_block_a_trial() =>
        ExpectAsync(
            "slow",
            async flow =>
            {
                var step = Step(flow, "slow");
                while (!step.IsCompletedSuccessfully)
                {
                    await Task.WhenAny(step, flow.Sleep(Second * 9));
                }
            }
        );

    [Fact(Skip = DeepRun.Only, SkipUnless = nameof(DeepRun.IsSelected), SkipType = typeof(DeepRun))]
    public Task The_step_runs_if_a_trial_never_ends() =>
        ExpectAsync(
            "slow next",
            async flow =>
            {
                var step = Step(flow, "slow");
                while (!step.IsCompletedSuccessfully)
                {
                    try
                    {
                        await step;
                    }
                    catch (Exception)
                    {
                        // Awaits the failed task again.
                    }
                }

                await Step(flow, "next");
                await flow.Sleep(Second);
            }
        );
}
