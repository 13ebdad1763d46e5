using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Keeps the requests of other partition keys and of earlier runs away from a run.</summary>
/// <remarks>
/// To recognize the starts that were queued behind it, even after its run has expired, the first start copies
/// the marker of the last one. The copy is deleted with the marker.
/// </remarks>
internal abstract class ExclusiveIds : IIdRules
{
    public bool Refuses(string conflict) => true;

    public ValueTask<Workflow?> FindHolderAsync(
        IWorkflowHost host,
        DeployedFunction target,
        Message request,
        Workflow? known,
        Func<CancellationToken> cancellation
    ) =>
        known is null
            ? WorkflowSender.FindAsync(host, target, request, cancellation())
            : new(known);

    public abstract bool MarksClaims { get; }

    public abstract bool PrecedesRun(TurnContext turn, Workflow run, KvEntry? claim);

    public void RecordStart(TurnContext turn, KvEntry marker)
    {
        if (IsPlainStart(turn))
        {
            turn.Outbox.Batch.Commit.Put(KeyOf(turn), marker.Value.Span, KeyArea.System);
        }
    }

    public async ValueTask ClearStartAsync(TurnContext turn, RecordReader store, Commit commit)
    {
        if (await store.ReadEntryAsync(KeyOf(turn), turn.StoppingToken) is not null)
        {
            commit.Delete(KeyOf(turn), KeyArea.System);
        }
    }

    public async ValueTask<bool> IsDuplicateAsync(TurnContext turn) =>
        IsPlainStart(turn)
        && await new RecordReader(turn.Host.Engine, turn.Call.Home).ReadEntryAsync(
            KeyOf(turn),
            turn.StoppingToken
        )
            is { } last
        && turn.Event.CreatedMs <= EventRecord.Decode(last.Value.Span)?.CreatedMs;

    public async ValueTask<bool> IsExpiredDuplicateAsync(TurnContext turn) =>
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

/// <summary>The revision at which a run took its id decides which events it gets.</summary>
internal sealed class ClaimedIds : ExclusiveIds
{
    public override bool MarksClaims => true;

    // A queued start needs no mark, because the earlier events have left the queue when the start runs.
    // The revisions of different layouts cannot be compared.
    public override bool PrecedesRun(TurnContext turn, Workflow run, KvEntry? claim) =>
        turn.Input.Kind == WorkflowInputKind.Event
        && claim is { } record
        && record.Number > turn.Host.EventRevision
        && WorkflowJson.Read(turn.Address, turn.Id, record.Value)?.ClaimEpoch
            == turn.Host.Function.App.Partitions.Epoch;
}
