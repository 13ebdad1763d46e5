using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>Creates the runs that infer their clean-up, and their trials.</summary>
internal sealed class InferredRuns(Behaviors behaviors) : IEarlierRuns
{
    private readonly ConcurrentDictionary<FunctionAddress, bool> _warned = new();

    // Without strict cancellation, a turn does not see the terminations that wait.
    public ValueTask<LoadedWorkflow?> ContinueAsync(
        TurnContext turn,
        WorkflowJournal journal,
        Func<ValueTask<LoadedWorkflow?>> work
    ) =>
        behaviors.StrictCancellation
        && (
            !behaviors.ScopedWorkflows
            || (journal.History is [] ? journal.Records.Waiting : journal.History)
                is [{ Kind: HistoryKind.Started, IsScoped: false }, ..]
        )
            ? new TrialWatch(turn).RunAsync(work)
            : work();

    public WorkflowRun Create(RunSetup setup, WorkflowContext flow, WorkflowCode code, bool isDry)
    {
        setup = setup with { DivertsPool = setup.DivertsPool || behaviors.StrictReplay };
        var run = new InferredRun(setup);
        run.Cleanup.CreateTrial = isDry ? null : CreateTrial;
        return run;

        InferredRun CreateTrial(List<HistoryItem> history)
        {
            TurnScheduler.RunOutside(() => TryWarn(flow.Turn.Context));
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

    private bool TryWarn(TurnContext turn)
    {
        var isFirst = !behaviors.ScopedWorkflows && _warned.TryAdd(turn.Call.Address, true);
        if (isFirst)
        {
            turn.Host.Reports.LogInferred(turn.Call.Address);
        }

        return isFirst;
    }
}
