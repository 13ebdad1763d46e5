using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Finds the queued starts whose id another start has taken.</summary>
/// <remarks>
/// To recognize the starts that were queued behind it, even after its run has expired, the first start copies
/// the marker of the last one. The copy is deleted with the marker.
/// </remarks>
internal static class DuplicateStarts
{
    /// <summary>Records that the turn's start precedes the start with the given marker.</summary>
    public static void RecordStart(TurnContext turn, KvEntry marker)
    {
        if (IsPlainStart(turn))
        {
            turn.Outbox.Batch.Commit.Put(KeyOf(turn), marker.Value.Span, KeyArea.System);
        }
    }

    /// <summary>Adds the deletion of the recorded start, if there is one, to a commit.</summary>
    public static async ValueTask ClearStartAsync(
        TurnContext turn,
        RecordReader store,
        Commit commit
    )
    {
        if (await store.ReadEntryAsync(KeyOf(turn), turn.StoppingToken) is not null)
        {
            commit.Delete(KeyOf(turn), KeyArea.System);
        }
    }

    /// <summary>Returns whether the turn's start was waiting when a start of its id took effect.</summary>
    public static async ValueTask<bool> IsDuplicateAsync(TurnContext turn) =>
        IsPlainStart(turn)
        && await new RecordReader(turn.Host.Engine, turn.Call.Home).ReadEntryAsync(
            KeyOf(turn),
            turn.StoppingToken
        )
            is { } last
        && turn.Event.CreatedMs <= EventRecord.Decode(last.Value.Span)?.CreatedMs;

    /// <summary>Returns whether the turn's start is a duplicate of a run that has expired.</summary>
    public static async ValueTask<bool> IsExpiredDuplicateAsync(TurnContext turn) =>
        turn.NowMs - turn.Event.CreatedMs >= turn.Host.Records.Retention.TotalMilliseconds
        && await IsDuplicateAsync(turn)
        && await new WorkflowLocation(
            turn.Host.Engine,
            turn.Host.Function.App.Partitions,
            turn.Address,
            turn.Id
        ).ReadAsync(turn.StoppingToken)
            is { Status: null };

    private static bool IsPlainStart(TurnContext turn) =>
        turn.Input is { Kind: WorkflowInputKind.Start, Step: 0, Name: "", Type: null };

    private static byte[] KeyOf(TurnContext turn) =>
        [.. StartMarkers.KeyOf(turn.Address.Function, turn.Id, false), .. "duplicate"u8];
}
