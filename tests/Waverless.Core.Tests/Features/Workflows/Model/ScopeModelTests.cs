using System.Collections.Concurrent;
using Waverless.Simulation;
using static Waverless.Workflows.Situation;

namespace Waverless.Workflows;

/// <summary>Compares scoped runs with a reference model of their rules.</summary>
[ExpectsLog(
    LogId.FunctionThrew,
    LogId.EventFailed,
    LogId.DeadLetter,
    LogId.WorkflowFailed,
    LogId.WorkflowStuck,
    LogId.StepRetried,
    LogId.StepsRefused,
    LogId.BranchProblem,
    LogId.EventsUnread,
    LogId.EventLate
)]
public sealed class ScopeModelTests(ITestOutputHelper output)
{
    private const int DeepCases = 10_000;

    [FullRunFact]
    public void Random_workflows_have_the_effects_results_and_states_that_the_model_predicts()
    {
        var covered = new ConcurrentBag<Situation>();
        var cases = SimSeeds.Run(
            quick: 200,
            full: DeepCases,
            seed =>
            {
                var model = new ModelCase(seed).Predict();
                var difference = model.Facts.FindDifference(
                    new EngineCase(seed, model.Script).Run(),
                    model.Script
                );
                Assert.True(difference is null, difference);
                model.Covered.ToList().ForEach(covered.Add);
            }
        );

        output.WriteLine($"{cases} cases agree.");
        foreach (var (situation, count) in covered.Order().CountBy(one => one))
        {
            output.WriteLine($"{count, 6} {situation}");
        }

        Assert.Empty(cases < DeepCases ? [] : Enum.GetValues<Situation>().Except(covered));
    }

    [FullRunFact]
    public void A_model_that_breaks_one_rule_differs_from_the_engine()
    {
        Situation[] mutations =
        [
            RefusedWork,
            RefusedWrite,
            OmittedRetry,
            InterruptedStep,
            ResultAfterCancellation,
            ResultOfLoser,
            ReturnAfterCancellation,
            CleanupInCancelledScope,
            SeveralCompensations,
            CancelledRace,
            UninterruptedChild,
            AbandonedStep,
            UnawaitedCall,
            BugInCode,
            BugInCleanup,
            SeveralEvents,
        ];

        Assert.All(
            mutations,
            mutation =>
                Assert.Contains(
                    Enumerable.Range(1, 1_000),
                    seed =>
                    {
                        var model = new ModelCase(seed, mutation).Predict();
                        return model.Covered.Contains(mutation)
                            && model.Facts.FindDifference(
                                new EngineCase(seed, model.Script).Run(),
                                model.Script
                            )
                                is not null;
                    }
                )
        );
    }
}
