using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Recognizes the timers in a commit.</summary>
internal sealed class TimerWrites : IDeferredRecords
{
    public bool AreIn(Commit commit)
    {
        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (SetsTimer(operation) && !TimerKeys.IsDeclared(operation.Key))
            {
                return true;
            }
        }

        return false;
    }

    private static bool SetsTimer(in CommitOperation operation) =>
        operation is { Tag: CommitTag.Put, Area: KeyArea.System }
        && TimerKeys.IsTimer(operation.Key);
}
