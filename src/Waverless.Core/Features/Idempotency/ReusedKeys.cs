using System.Security.Cryptography;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Invocations.Idempotency;

/// <summary>Refuses the messages whose idempotency keys were used with other payloads.</summary>
/// <remarks>These reads miss concurrent messages, which <see cref="SkippedEvents"/> finds.</remarks>
internal sealed class ReusedKeys(CommitPipeline commits, FormerRecords former, TimeProvider time)
{
    /// <summary>A send does not need its receiver's node, so it waits only briefly for that node.</summary>
    private static readonly TimeSpan RemoteReadTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns a refusal, or the messages with dead letters in place of the reused keys.</summary>
    public async ValueTask<MessageLookup> CheckAsync(string app, CommitOrigin origin)
    {
        var messages = origin.Messages!;
        var reads = messages.Select(message => ReadAsync(app, message)).ToList();
        var sent = new Dictionary<(PartitionId, KvKey), ReadOnlyMemory<byte>>();
        var checkedMessages = new List<Message>(messages.Count);
        foreach (var (message, read) in messages.Zip(reads))
        {
            if (await read is not var (place, stored))
            {
                checkedMessages.Add(message);
                continue;
            }

            var isFirst =
                sent.TryAdd(place, stored ?? MessageFingerprint.Of(message)) && stored is null;
            if (isFirst || MessageFingerprint.Matches(message, sent[place].Span))
            {
                checkedMessages.Add(message);
                continue;
            }

            // An outbox or a broker has already accepted its message, and a turn must commit its history.
            if (message.Sender is null && origin.Function is not { Manifest.IsWorkflow: true })
            {
                var error =
                    $"The idempotency key of a message to '{message.Resolve(app)}' was already used with "
                    + "another payload. Use another key for other work, and repeat a message unchanged.";
                return new([], CommitResult.Rejected(CommitRejection.IdempotencyKeyReused, error));
            }

            checkedMessages.Add(ToDeadLetter(message, place.Item1));
        }

        return new(checkedMessages);
    }

    // The new key stores one dead letter for all repetitions of this payload.
    private static Message ToDeadLetter(Message message, PartitionId home) =>
        message with
        {
            Home = home,
            Error = message.Error ?? SkippedEvents.ReusedKeyText,
            Options = message.Options.OnlyFor(message.Identity.Span) with { Delay = TimeSpan.Zero },
        };

    /// <summary>Returns the place of a message's key and its stored fingerprint, or null.</summary>
    private async Task<((PartitionId, KvKey) Place, ReadOnlyMemory<byte>? Stored)?> ReadAsync(
        string app,
        Message message
    )
    {
        if (
            !FormerRecords.NeedsRead(message)
            || !commits.Catalog.Apps.TryGetValue(message.Resolve(app).App, out var target)
        )
        {
            return null;
        }

        var home = message.PartitionIn(commits.Catalog, app);
        var scope = RecordScope.In(target.Partitions, message.PartitionKey, message.KeyTenant);
        var key = IdempotencyScope.OfMessage(message, app, scope);
        var stored = await ReadFingerprintAsync(home, key);
        foreach (var (at, earlier) in former.PlacesOf(app, message))
        {
            if (!former.IsOfAnyTenant(message, at, earlier))
            {
                stored ??= await ReadFingerprintAsync(
                    at,
                    IdempotencyScope.OfMessage(message, app, earlier)
                );
            }
        }

        return ((home, new KvKey(key)), stored);
    }

    /// <summary>Returns null if the record does not exist, has no fingerprint, or is not available.</summary>
    private async Task<ReadOnlyMemory<byte>?> ReadFingerprintAsync(PartitionId home, byte[] key)
    {
        var isLocal = commits.Queues.IsLocal(home);
        if (!isLocal && commits.Queues.Order.IsUnresponsive(home))
        {
            return null;
        }

        using var timeout = isLocal ? null : new CancellationTokenSource(RemoteReadTimeout, time);
        var expiry = timeout?.Token ?? default;
        try
        {
            var reading = new RecordReader(commits.Engine, home).ReadRecordAsync(key, expiry);
            var record = await reading.AsTask().OrCancelledAsync(expiry);
            return record is { Length: SHA256.HashSizeInBytes + EventOnce.IdentityBytes } found
                ? found[..SHA256.HashSizeInBytes]
                : default(ReadOnlyMemory<byte>?);
        }
        catch (Exception failure) when (failure is StorageException or OperationCanceledException)
        {
            return null;
        }
    }
}
