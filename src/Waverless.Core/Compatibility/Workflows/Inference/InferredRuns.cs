using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>Creates the runs that infer their clean-up, and their trials.</summary>
internal sealed class InferredRuns(Behaviors behaviors) : IEarlierRuns
{
    public WorkflowRun Create(RunSetup setup, WorkflowContext flow, WorkflowCode code, bool isDry)
    {
        setup = setup with { DivertsPool = setup.DivertsPool || behaviors.StrictReplay };
        var run = new InferredRun(setup);
        run.Cleanup.CreateTrial = isDry ? null : CreateTrial;
        return run;

        InferredRun CreateTrial(List<HistoryItem> history)
        {
            var tried = new WorkflowContext(flow.Function, flow.Id);
            var trial = new InferredRun(
                setup with
                {
                    History = history,
                    Code = input => code(tried, input),
                }
            )
            {
                IsTrial = true,
            };
            tried.Turn = flow.Turn.For(trial);
            return trial;
        }
    }
}
