using System.Text;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Events;

/// <summary>Keeps an event as a dead letter if the store has skipped it for another payload.</summary>
/// <remarks>
/// The sender's check misses a message that is being committed or is in an outbox. Engines compare only the
/// keys, so the fingerprints are compared after the commit: by the outbox, which keeps its copy until then,
/// or else by the owner of the partition.
/// </remarks>
internal static class SkippedEvents
{
    public const string ReusedKeyText =
        "The idempotency key or id of this message was already used with another payload. Replay the "
        + "message if it is other work, and give each message its own key.";

    /// <summary>Checks an event that the store has skipped for its idempotency key. Never blocks.</summary>
    public static void Check(EventParts parts, PartitionId partition, in CommitOperation skipped)
    {
        if (EventRecord.Decode(skipped.Value.ToArray()) is not { } record)
        {
            return;
        }

        var function = Encoding.UTF8.GetString(skipped.Function);
        var target = new OutboxTarget(
            partition,
            function,
            skipped.State,
            0,
            skipped.Position.Priority
        )
        {
            Once = new(skipped.Key.ToArray(), skipped.DeadlineMs, skipped.Fingerprint.ToArray()),
        };
        var sweeper = record.Stored is null ? null : parts.Catalog.Plugins.Find<PayloadSweeper>();
        sweeper?.Hold(partition, record.Stored!.Key);
        parts.Tasks.Start(async () =>
        {
            try
            {
                await parts
                    .Records.ReadLoop(partition, () => parts.IsLocal(partition))
                    .RetryAsync(CheckAsync);
            }
            finally
            {
                sweeper?.Release(partition, record.Stored!.Key);
            }
        });

        async Task CheckAsync()
        {
            if (await KeepAsync(parts, partition, [(target, record)], partition) is { } failure)
            {
                throw new StorageException(StorageError.Unavailable, failure);
            }
        }
    }

    /// <summary>Stores the dead letters for committed events. Returns why that has failed, or null.</summary>
    public static async ValueTask<string?> KeepAsync(
        EventParts parts,
        PartitionId partition,
        List<(OutboxTarget Target, EventRecord Record)> events,
        PartitionId sender
    )
    {
        var reader = new RecordReader(parts.Engine, partition);
        var reads = events.Select(one =>
            reader.ReadEntryAsync(one.Target.Once!.Value.Key).AsTask()
        );
        Commit? commit = null;
        try
        {
            foreach (var ((target, record), stored) in events.Zip(await reads.AllEndedAsync()))
            {
                if (
                    stored is { } first
                    && IsOfOtherPayload(first.Value.Span, target.Once!.Value, record)
                )
                {
                    commit ??= new Commit { MayUseReserve = true };
                    commit.CopyPayload(record, sender);
                    AddLetter(commit, target, record, parts.NowMs);
                }
            }
        }
        catch (StorageException failure)
        {
            return failure.Message;
        }

        return commit is null ? null : await parts.Records.CommitOrExplainAsync(partition, commit);
    }

    private static bool IsOfOtherPayload(
        ReadOnlySpan<byte> stored,
        EventOnce once,
        EventRecord record
    ) =>
        stored.Length == once.Fingerprint.Length + EventOnce.IdentityBytes
        && !stored.StartsWith(once.Fingerprint.Span)
        && !RepeatedPayloads.Matches(record.Payload, stored[..once.Fingerprint.Length]);

    private static void AddLetter(
        Commit commit,
        OutboxTarget target,
        EventRecord record,
        long nowMs
    ) =>
        commit.AddEvent(
            EventCondition.Always,
            default,
            null,
            Encoding.UTF8.GetBytes(target.Function),
            EventState.Dead,
            0,
            target.Priority,
            record with
            {
                LastError = ReusedKeyText,
                Errors = [new(0, nowMs, ErrorClass.BadPayload, ReusedKeyText)],
                Cascade = default,
                Timing = null,
            }
        );
}
