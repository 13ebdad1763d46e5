using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>Decides when a transaction queues for hot keys, and reports its conflicts.</summary>
internal readonly struct Contention(InvocationRun run)
{
    private HotKeys Hot => run.Runner.HotKeys;

    /// <summary>
    /// Whether the run may have to queue. A workflow commits during its run, a dry run never commits, and
    /// the holders of keys wait for a run that has the turn of the whole partition.
    /// </summary>
    public bool MayQueue =>
        Hot.Count > 0
        && !run.Call.Function.IsWorkflow
        && run.Call.Replay?.Preview is null
        && run.Attempt.Rerun?.Turn is not { IsHeld: true };

    /// <summary>Returns the hot key or range that a read concerns. Null if there is none.</summary>
    public HotKey? Find(KeyScope scope) => MayQueue ? Hot.Find(run.Call.Home, scope) : null;

    /// <summary>Returns the hot keys and ranges that the run has written. Null if there are none.</summary>
    public List<HotKey>? FindWritten()
    {
        if (!MayQueue || run.Transaction is not { HasWrites: true } transaction)
        {
            return null;
        }

        List<HotKey>? written = null;
        foreach (var key in transaction.Writes.WrittenKeys)
        {
            if (Hot.Find(run.Call.Home, new KeyScope(key)) is { } hot)
            {
                (written ??= []).Add(hot);
            }
        }

        foreach (var range in Hot.Ranges)
        {
            if (range.Partition == run.Call.Home && HasWritten(range.Scope))
            {
                (written ??= []).Add(range);
            }
        }

        return written;
    }

    /// <summary>Records which of its turns a run that has ended needs for its commit.</summary>
    public void RecordUses(RunTurns turns, bool commits)
    {
        var self = this;
        Hot.Queues.RecordUses(
            turns,
            turn => commits && (turn.Mode == TurnMode.Read || self.HasWritten(turn.Key.Scope))
        );
    }

    /// <summary>Records that the commit failed because a key or range had changed.</summary>
    public void RecordConflict(KeyScope scope) =>
        Record(scope, HasWritten(scope) ? TurnMode.Update : TurnMode.Read);

    /// <summary>Records a conflict that ends the run before its writes are known.</summary>
    public void RecordEarlyConflict(KvKey key)
    {
        var mayWrite = run.Function.Capabilities.Check(key.Span, KeyOperations.Set, default);
        Record(new KeyScope(key), mayWrite.Allowed ? TurnMode.Update : null);
    }

    private void Record(KeyScope scope, TurnMode? mode)
    {
        var elapsed = run.Runner.Time.GetElapsedTime(run.Call.StartTimestamp);
        var runTime = elapsed - (run.Turns?.Waited ?? TimeSpan.Zero);
        Hot.RecordConflict(run.Call.Home, scope, run.Call.Address.Function, mode, runTime);
        run.Attempt.Rerun?.Contested = scope;
    }

    private bool HasWritten(KeyScope scope) =>
        run.Transaction?.Writes is { } writes
        && (
            scope.To is null
                ? writes.Wrote(scope.From) is not null
                : writes.WrittenKeys.Any(scope.Contains)
        );
}
