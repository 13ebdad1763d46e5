using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Recognizes the starts that were queued behind another, even after its run has expired.</summary>
/// <remarks>The first start copies the marker of the last one. The copy is deleted with the marker.</remarks>
internal static class DuplicateStarts
{
    /// <summary>Records that the turn's start precedes the start with the given marker.</summary>
    public static void Record(TurnContext turn, KvEntry marker)
    {
        if (IsPlainStart(turn))
        {
            turn.Outbox.Batch.Commit.Put(KeyOf(turn), marker.Value.Span, KeyArea.System);
        }
    }

    /// <summary>Adds the deletion of the record, if there is one, to a commit.</summary>
    public static async ValueTask ClearAsync(TurnContext turn, RecordReader store, Commit commit)
    {
        if (
            turn.Host.Behaviors.StrictWorkflowIds
            && await store.ReadEntryAsync(KeyOf(turn), turn.StoppingToken) is not null
        )
        {
            commit.Delete(KeyOf(turn), KeyArea.System);
        }
    }

    /// <summary>Returns whether the turn's start was waiting when a start of its id took effect.</summary>
    public static async ValueTask<bool> ContainsAsync(TurnContext turn) =>
        IsPlainStart(turn)
        && await new RecordReader(turn.Host.Engine, turn.Call.Home).ReadEntryAsync(
            KeyOf(turn),
            turn.StoppingToken
        )
            is { } last
        && turn.Event.CreatedMs <= EventRecord.Decode(last.Value.Span)?.CreatedMs;

    /// <summary>Returns whether the turn's start is a duplicate of a run that has expired.</summary>
    public static async ValueTask<bool> IsExpiredAsync(TurnContext turn) =>
        turn.NowMs - turn.Event.CreatedMs >= turn.Host.Records.Retention.TotalMilliseconds
        && await ContainsAsync(turn)
        && await new WorkflowLocation(
            turn.Host.Engine,
            turn.Host.Function.App.Partitions,
            turn.Address,
            turn.Id
        ).ReadAsync(turn.StoppingToken)
            is { Status: null };

    private static bool IsPlainStart(TurnContext turn) =>
        turn.Host.Behaviors.StrictWorkflowIds
        && turn.Input is { Kind: WorkflowInputKind.Start, Step: 0, Name: "", Type: null };

    private static byte[] KeyOf(TurnContext turn) =>
        [.. StartMarkers.KeyOf(turn.Address.Function, turn.Id, false), .. "duplicate"u8];
}
