using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Applies a message to the record of a run, and adds the effects to a batch.</summary>
internal readonly struct RunProgress(
    RunRecord run,
    AppManifest app,
    KvBatch batch,
    DateTimeOffset now
)
{
    public void Apply(RunMessage message)
    {
        switch (message.Kind)
        {
            case RunMessageKind.Received when run.State == SplitRunState.Receiving:
                run.SetInput(message);
                Advance();
                break;
            case RunMessageKind.Done:
                AddResult(message);
                message.Report?.Outputs[0].AddTo(batch, run.Id, message.Report.Step);
                Count(message.ShareBytes);
                Advance();
                break;
            case RunMessageKind.Retrying:
                AddFailing(message.Failing!);
                break;
            case RunMessageKind.Failed:
                Fail(message.Failure!);
                break;
            case RunMessageKind.Cancel:
                End(SplitRunState.Cancelled);
                break;
            case RunMessageKind.Cleaned:
                run.SlotsLeft--;
                break;
        }

        Save();
    }

    /// <summary>Sends the stale outputs to their slots, which report like those of the run.</summary>
    public void RemoveStale(ILookup<int, string> outputs)
    {
        foreach (var slot in outputs)
        {
            new RunMessage(RunMessageKind.Clean, run.Id)
            {
                Slot = slot.Key,
                StaleOutputs = [.. slot],
            }.AddTo(batch);
        }

        run.SlotsLeft += outputs.Count - 1;
        Save();
    }

    private void AddResult(RunMessage done)
    {
        run.Failing?.RemoveAll(task => task.Number == done.Number);
        if (done.Result is not { } piece)
        {
            return;
        }

        run.ResultBytes += piece.Bytes;
        if (run.Steps[^1] is { Output: not null, Total: { } shares })
        {
            run.Fingerprints ??= new ulong[shares];
            run.Fingerprints[done.Number!.Value] = piece.Fingerprint;
        }
    }

    private void AddFailing(FailingTask failing)
    {
        if (failing.Function != run.Steps[run.Current].Function)
        {
            return;
        }

        var shown = run.Failing ??= [];
        var index = shown.FindIndex(task => task.Number == failing.Number);
        if (index >= 0)
        {
            shown[index] = failing;
        }
        else if (shown.Count < FailingTask.ShownMax)
        {
            shown.Add(failing);
        }
    }

    private void Count(long[]? shareBytes)
    {
        var step = run.Steps[run.Current];
        run.Steps[run.Current] = step with { Done = step.Done + 1 };
        if (shareBytes is null)
        {
            return;
        }

        run.ShareBytes ??= new long[shareBytes.Length];
        foreach (var (share, bytes) in shareBytes.Index())
        {
            run.ShareBytes[share] += bytes;
        }
    }

    /// <summary>Opens the tasks of the next step if the current step is complete.</summary>
    private void Advance()
    {
        if (run.Steps[run.Current].Done != run.Steps[run.Current].Total)
        {
            return;
        }

        run.Failing = null;
        if (run.Steps.ElementAtOrDefault(run.Current + 1) is not { } next)
        {
            End(SplitRunState.Succeeded);
            return;
        }

        if (!IsDeclared(next.Function))
        {
            Fail(new("A deployment has removed the function from the chain.", next.Function));
            return;
        }

        run.Current++;
        for (var share = 0; share < next.Total; share++)
        {
            var task = run.TaskOf(run.Current, share, run.ShareBytes?[share] ?? 0);
            new RunMessage(RunMessageKind.Open, run.Id) { Slot = task.Slot, Task = task }.AddTo(
                batch
            );
        }

        run.ShareBytes = null;
    }

    private bool IsDeclared(string function) =>
        StageRules.ChainOf(app, app.Find(run.Id.Function)!).Any(stage => stage.Name == function);

    private void Fail(RunFailure failure)
    {
        run.Failure = failure;
        End(SplitRunState.Failed);
    }

    private void End(SplitRunState outcome)
    {
        run.State = SplitRunState.Ending;
        run.Outcome = outcome;
        run.ShareBytes = null;
        var slots = Enumerable
            .Range(0, run.Current + 1)
            .SelectMany(run.SlotsOf)
            .Distinct()
            .ToList();
        run.SlotsLeft = slots.Count;
        batch.Delete(KvKey.FromString(SplitKeys.Lease(run.Id)));
        var staged = outcome == SplitRunState.Succeeded ? StagedAction.Publish : StagedAction.Drop;
        foreach (var slot in slots)
        {
            new RunMessage(RunMessageKind.Clean, run.Id) { Slot = slot, Staged = staged }.AddTo(
                batch
            );
        }

        var hasOutputs =
            run.Format == RunFormat.Files && run.Steps.Any(step => step.Output is not null);
        if (hasOutputs && outcome == SplitRunState.Succeeded)
        {
            run.SlotsLeft++;
            new RunMessage(RunMessageKind.FindStale, run.Id).AddTo(batch);
        }

        if (run is { Format: RunFormat.Files, Steps.Length: > 1 })
        {
            run.SlotsLeft++;
            new RunMessage(RunMessageKind.CleanFiles, run.Id).AddTo(batch);
        }
    }

    private void Save()
    {
        var key = KvKey.FromString(SplitKeys.Record(run.Id.Function, run.Id.Name));
        if (run is not { State: SplitRunState.Ending, SlotsLeft: 0 })
        {
            batch.Set(key, run.Encode());
            return;
        }

        run.State = run.Outcome;
        run.EndedAt = now;
        if (run.Replaced is { } earlier)
        {
            foreach (var slot in SplitKeys.Slots(earlier.FirstSlot, earlier.Slots))
            {
                new RunMessage(RunMessageKind.CleanLate, earlier.Keeper) { Slot = slot }.AddTo(
                    batch
                );
            }

            run.Replaced = null;
        }

        batch.Set(key, run.Encode(), RunRecord.Retention);
    }
}
