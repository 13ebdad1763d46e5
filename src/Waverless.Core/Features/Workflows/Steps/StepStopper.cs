using Waverless.Concurrency;

namespace Waverless.Workflows;

/// <summary>Ends the waiting steps, calls and children of cancelled code, unless they are clean-up.</summary>
/// <remarks>A replay lists the stopping steps again, so the work of a failed commit is repeated.</remarks>
internal sealed class StepStopper(
    TurnContext turn,
    WorkflowJournal journal,
    WorkflowRun run,
    TurnProgress progress
)
{
    private bool _sparesReadySteps = progress.IsRepeated;

    // Steps that a crash may have interrupted. They can wait for the connection of another step.
    private HashSet<long>? _spared;

    /// <summary>Time left for the step of a lost branch. The turn must end within its timeout.</summary>
    private TimeSpan Grace =>
        (turn.Call.Function.Limits.Timeout * 0.9)
        - turn.Host.Time.GetElapsedTime(turn.Call.StartTimestamp);

    /// <summary>Waits for a step or a message, or until a lost step must be abandoned.</summary>
    public Task WaitAsync()
    {
        var signal = progress.Running.WaitAsync(orForMessage: true);
        return run.Open.Stopping.Exists(step => step.IsDropped) && !progress.IsEnding
            ? signal.EndsWithinAsync(
                TimeSpan.FromMilliseconds(Math.Max(0, Grace.TotalMilliseconds) + 1),
                turn.Host.Time
            )
            : signal;
    }

    public async ValueTask StopAsync()
    {
        while (!progress.IsEnding && run.HasStepsToStop)
        {
            var ended = await SelectAsync();
            ended = ended is [] ? run.FindUnawaited() : ended;
            if (ended is [])
            {
                break;
            }

            foreach (var step in ended.Where(step => run.Open.Contains(step.Number)))
            {
                // A retry of the workflow runs a stopped step, but cannot send a call again.
                var name = step.Code is null ? "" : HistoryItem.Stopped;
                await progress.AcceptAsync(
                    HistoryItem.Failure(step.Number, turn.NowMs, CallOwners.StoppedText) with
                    {
                        Name = name,
                    },
                    null
                );
            }
        }

        _sparesReadySteps = false;
    }

    /// <summary>Revokes the calls that were sent, and returns the steps that end without running.</summary>
    private async ValueTask<List<OpenStep>> SelectAsync()
    {
        var (ended, revoked) = (new List<OpenStep>(), new List<HistoryItem>());
        var steps = run.Open.Stopping.FindAll(step => run.Open.Contains(step.Number));
        run.Open.Stopping.Clear();
        if (_sparesReadySteps)
        {
            (_spared ??= []).UnionWith(steps.Select(step => step.Number).Where(run.Open.IsReady));
        }

        run.MarkNeeded(
            steps,
            step => step.Code is not null || !journal.Status.HasRevoked(step.Number)
        );
        foreach (var step in steps.Where(step => step.IsNeeded == false))
        {
            if (step.IsWithdrawn)
            {
                ended.Add(step);
            }
            else if (step.Code is null && !turn.Outbox.Holds(step.Number))
            {
                revoked.AddRange(journal.Status.HasRevoked(step.Number) ? [] : [step.Item]);
            }
            else if (
                progress.Running.Contains(step.Number)
                    ? !step.IsDropped || Grace > TimeSpan.Zero
                    : _spared?.Contains(step.Number) == true && run.Open.IsReady(step.Number)
            )
            {
                run.Open.Stopping.Add(step);
                if (step.IsInterruptible || run.InterruptsSteps)
                {
                    progress.Running.Cancel(step.Number);
                }
            }
            else
            {
                ended.Add(step);
            }
        }

        if (revoked.Count > 0)
        {
            await journal.SignalAsync(
                revoked.Where(call => call.Child is not null),
                WorkflowInputKind.Cancel,
                default
            );
            journal.Revoke(revoked);
            turn.Outbox.SendSelf(WorkflowMessage.Sweep, TimeSpan.FromSeconds(1));
        }

        return ended;
    }
}
