using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Events;

/// <summary>Keeps an event as a dead letter if the store has skipped it for another payload.</summary>
/// <remarks>
/// The sender's check misses a message that is being committed or is in an outbox. Engines compare only the
/// keys, so the owner of the partition compares the fingerprints after the commit.
/// </remarks>
internal static class SkippedEvents
{
    public const string ReusedKeyText =
        "The idempotency key or id of this message was already used with another payload. Replay the "
        + "message if it is other work, and give each message its own key.";

    /// <summary>Checks an event that the store has skipped for its idempotency key. Never blocks.</summary>
    public static void Check(EventParts parts, PartitionId partition, in CommitOperation skipped)
    {
        var once = new EventOnce(
            skipped.Key.ToArray(),
            skipped.DeadlineMs,
            skipped.Fingerprint.ToArray()
        );
        var (function, record) = (skipped.Function.ToArray(), skipped.Value.ToArray());
        var priority = skipped.Position.Priority;
        parts.Tasks.Start(() =>
            parts.Records.ReadLoop(partition, () => parts.IsLocal(partition)).RetryAsync(CheckAsync)
        );

        async Task CheckAsync()
        {
            if (
                await new RecordReader(parts.Engine, partition).ReadEntryAsync(once.Key)
                    is not { } first
                || first.Value.Length != once.Fingerprint.Length + EventOnce.IdentityBytes
                || first.Value.Span.StartsWith(once.Fingerprint.Span)
                || EventRecord.Decode(record) is not { } message
                || RepeatedPayloads.Matches(message.Payload, first.Value.Span[..once.Fingerprint.Length])
            )
            {
                return;
            }

            var letter = message with
            {
                LastError = ReusedKeyText,
                Errors = [new(0, parts.NowMs, ErrorClass.BadPayload, ReusedKeyText)],
                Cascade = default,
                Timing = null,
            };
            var commit = new Commit { MayUseReserve = true };
            commit.AddEvent(
                EventCondition.Always,
                default,
                null,
                function,
                EventState.Dead,
                0,
                priority,
                letter
            );
            if (await parts.Records.CommitOrExplainAsync(partition, commit) is { } failure)
            {
                throw new StorageException(StorageError.Unavailable, failure);
            }
        }
    }
}
