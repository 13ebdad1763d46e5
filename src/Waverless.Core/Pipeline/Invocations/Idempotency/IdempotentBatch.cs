using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Kv;

namespace Waverless.Invocations.Idempotency;

/// <summary>Commits batches that host code submits with an idempotency key.</summary>
internal static class IdempotentBatch
{
    /// <summary>
    /// Commits a batch. If its idempotency key was already used, returns the result of the first
    /// commit instead.
    /// </summary>
    /// <param name="commits">The commit pipeline.</param>
    /// <param name="app">App whose keys are written.</param>
    /// <param name="batch">Batch with an idempotency key.</param>
    /// <param name="origin">Origin of the commit.</param>
    /// <param name="ct">Cancels the wait before the commit starts.</param>
    /// <exception cref="StorageException">The store is closed or has failed.</exception>
    public static async ValueTask<CommitResult> CommitAsync(
        CommitPipeline commits,
        string app,
        KvBatch batch,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        var key = batch.IdempotencyKey!;
        if (IdempotencyLimits.ValidateKey(key) is { } wrong)
        {
            return CommitResult.Rejected(CommitRejection.IdempotencyKeyReused, wrong);
        }

        var commit = batch.Commit;
        if (BatchKeys.RejectMixed(commits.Catalog, app, commit) is { } mixed)
        {
            return mixed;
        }

        var conditions = commit.ConditionCount;
        var home = commits.HomeOf(app, commit, batch.Messages, batch.Timers);
        var fingerprint = FingerprintOf(batch);
        var recordKey = IdempotencyScope.OfBatch(key);
        var mark = commit.Mark();
        try
        {
            // Check first whether the batch was already committed. A retried batch could otherwise
            // fail its conditions, because the first attempt has changed the keys.
            if (await FindAsync(commits, home, recordKey, fingerprint, ct) is { } before)
            {
                return before;
            }

            commit.RequireAbsent(recordKey, KeyArea.System);
            commit.PutFor(
                recordKey,
                fingerprint,
                (long)commits.Retention.TotalMilliseconds,
                KeyArea.System
            );
            var result = await commits.CommitAsync(app, home, commit, origin, ct);
            return result.Status == CommitStatus.ConditionFailed
                ? await FindAsync(commits, home, recordKey, fingerprint, ct)
                    ?? (result.FailedCondition < conditions ? result : RecordExpired(key))
                : result;
        }
        finally
        {
            commit.ResetTo(mark);
        }
    }

    private static async ValueTask<CommitResult?> FindAsync(
        CommitPipeline commits,
        PartitionId home,
        byte[] recordKey,
        byte[] fingerprint,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await commits.Engine.GetAsync(
            home,
            new KvKey(recordKey),
            ReadOptions.System,
            into,
            ct
        );
        if (!read.Found)
        {
            return null;
        }

        return into.WrittenSpan.SequenceEqual(fingerprint)
            ? CommitResult.Committed(
                new Revision(commits.Engine.Incarnation, home.Number, read.Number)
            )
            : CommitResult.Rejected(
                CommitRejection.IdempotencyKeyReused,
                "The idempotency key was already used for a batch with different content."
            );
    }

    /// <summary>
    /// Returns the result of a repeated batch whose idempotency record expired before it could be read.
    /// </summary>
    private static CommitResult RecordExpired(string key) =>
        new(
            CommitStatus.Unknown,
            default,
            Reason: $"The idempotency key '{key}' was already used, but its record expired before the "
                + "contents of the batches could be compared."
        );

    private static byte[] FingerprintOf(KvBatch batch)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(batch.Commit.Encoded[Commit.HeaderBytes..]);
        foreach (var message in batch.Messages)
        {
            Append(hash, Encoding.UTF8.GetBytes(message.Target.ToString()));
            Append(hash, message.Payload.Span);
            Append(hash, Encoding.UTF8.GetBytes(message.Options.ToString()));
        }

        foreach (var (name, timer) in batch.Timers ?? [])
        {
            Append(hash, Encoding.UTF8.GetBytes(name));
            Append(hash, Encoding.UTF8.GetBytes($"{timer?.Function} {timer?.When}"));
            Append(hash, timer is null ? default : timer.Payload.Span);
        }

        return hash.GetHashAndReset();
    }

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> bytes)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
        hash.AppendData(length);
        hash.AppendData(bytes);
    }
}
