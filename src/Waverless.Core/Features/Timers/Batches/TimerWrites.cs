using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Recognizes the timers in a commit.</summary>
internal sealed class TimerWrites : IDeferredRecords, IFormatRule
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

    public string? FindInRecord(in CommitOperation operation, FormatLevel level) =>
        !SetsTimer(operation)
        || TimerRecord.Decode(operation.Value) is not { Context.Baggage: var baggage }
            ? null
        : baggage.Scoped is null ? FormatGate.FeatureOf(baggage, level)
        : "CarryScoped() with a timer";

    private static bool SetsTimer(in CommitOperation operation) =>
        operation is { Tag: CommitTag.Put, Area: KeyArea.System }
        && TimerKeys.IsTimer(operation.Key);
}
