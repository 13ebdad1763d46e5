namespace Waverless.Workflows;

/// <summary>Creates the runs that infer their clean-up, and their trials.</summary>
internal sealed class InferredRuns : IEarlierRuns
{
    public ValueTask<LoadedWorkflow?> ContinueAsync(
        TurnContext turn,
        Func<ValueTask<LoadedWorkflow?>> work
    ) => new TrialWatch(turn).RunAsync(work);

    public WorkflowRun Create(
        HistoryItem start,
        RunSetup setup,
        WorkflowContext flow,
        WorkflowCode code,
        bool isDry
    )
    {
        // The code of a strict run could await libraries without declaring it.
        setup = setup with
        {
            DivertsPool = setup.DivertsPool || new StartRules(start).IsStrict,
        };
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
                Watch = Watch,
            };
            tried.Turn = flow.Turn.For(trial);
            return trial;
        }

        // A trial can outlast the turn that has created it.
        void Watch(Action trial)
        {
            var watch = TrialWatch.Of(flow.Turn.Context);
            watch?.Enter();
            try
            {
                trial();
            }
            finally
            {
                if (watch?.TryExit() == false)
                {
                    run.Abandon();
                }
            }

            run.ThrowIfAbandoned();
        }
    }
}
