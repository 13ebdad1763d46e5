using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Invocations.Idempotency;

/// <summary>Commits batches that host code submits with an idempotency key.</summary>
/// <remarks>If the key was already used, the result is that of the first commit.</remarks>
internal sealed class IdempotentBatch(CommitPipeline commits, FormerRecords former)
    : IBatchCommitter
{
    public bool Accepts(KvBatch batch) => batch.IdempotencyKey is not null;

    public async ValueTask<CommitResult> CommitAsync(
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

        var commit = batch.MarkFor(commits.Catalog, app).Commit;
        if (BatchKeys.RejectMixed(commits.Catalog, app, commit) is { } mixed)
        {
            return mixed;
        }

        var conditions = commit.ConditionCount;
        origin = commits.Binder.Bind(commits.Catalog, app, commit, origin, spread: key);
        var home = commits.HomeOf(app, commit, origin);
        var own = FingerprintOf(batch, isShort: false);
        var fingerprint = new PayloadFingerprint(
            own,
            batch.Messages.Count == 0 ? own : FingerprintOf(batch, isShort: true)
        );
        var (scope, earlier) = PlacesOf(app, home, commit, origin);
        var recordKey = IdempotencyScope.OfBatch(key, scope);
        var mark = commit.Mark();
        try
        {
            // Check first whether the batch was already committed. A retried batch could otherwise
            // fail its conditions, because the first attempt has changed the keys.
            if (await FindAsync(home, recordKey, fingerprint, ct) is { } before)
            {
                return before;
            }

            foreach (var at in earlier)
            {
                var formerKey = IdempotencyScope.OfBatch(key, at.Scope);
                if (await FindAsync(at.Home, formerKey, fingerprint, ct) is { } stored)
                {
                    return stored;
                }
            }

            foreach (
                var at in await former.SearchAsync(
                    home.App,
                    function: null,
                    scope.Tenant,
                    within => IdempotencyScope.OfBatch(key, within),
                    ct
                )
            )
            {
                var formerKey = IdempotencyScope.OfBatch(key, at.Scope);
                if (
                    await FindAsync(at.Home, formerKey, fingerprint, ct) is
                    { IsCommitted: true } stored
                )
                {
                    return stored;
                }
            }

            commit.RequireAbsent(recordKey, KeyArea.System);
            commit.PutFor(recordKey, own, (long)former.Retention.TotalMilliseconds, KeyArea.System);
            var result = await commits.CommitAsync(app, home, commit, origin, ct);
            return result.Status == CommitStatus.ConditionFailed
                ? await FindAsync(home, recordKey, fingerprint, ct)
                    ?? (result.FailedCondition < conditions ? result : RecordExpired(key))
                : result;
        }
        finally
        {
            commit.ResetTo(mark);
        }
    }

    /// <summary>Returns the scope of a batch's record, and where earlier layouts kept the record.</summary>
    private (RecordScope, IEnumerable<(PartitionId Home, RecordScope Scope)>) PlacesOf(
        string app,
        PartitionId home,
        Commit commit,
        in CommitOrigin origin
    )
    {
        var layout = commits.Catalog.Apps.GetValueOrDefault(home.App)?.Partitions;
        var first = origin is { Messages: [var message, ..], Records: null } ? message : null;
        var reader = commit.Read();
        while (first is not null && reader.TryRead(out var operation))
        {
            first = operation.HasDataKey ? null : first;
        }

        var key = first is null ? origin.InheritedKey : first.PartitionKey;
        var scope = RecordScope.In(
            layout,
            key,
            commits.Contexts.TenantOfKey(
                (first?.ContextWith(commits.Catalog, app, origin.Context) ?? origin.Context).Baggage
            )
        );
        return (
            scope,
            first is null
                ? former.PlacesOf(layout, (home, scope), key, one => one.IdOfValue(key).Number)
                : former
                    .PlacesOf(app, first with { KeyTenant = scope.Tenant })
                    .Where(at => at.Scope.Function is null)
        );
    }

    private async ValueTask<CommitResult?> FindAsync(
        PartitionId home,
        byte[] recordKey,
        PayloadFingerprint fingerprint,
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

        await commits.Queues.WaitForDeliveryAsync(home, read.Number);
        return fingerprint.Matches(into.WrittenSpan)
            ? CommitResult.Committed(
                await commits.Engine.RevisionOfAsync(home, ct) with
                {
                    Number = read.Number,
                }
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

    private static byte[] FingerprintOf(KvBatch batch, bool isShort)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(batch.Commit.Encoded[Commit.HeaderBytes..]);
        foreach (var message in batch.Messages)
        {
            Append(hash, Encoding.UTF8.GetBytes(message.Target.ToString()));
            Append(hash, message.Payload.Span);
            Append(hash, Encoding.UTF8.GetBytes(TextOf(message.Options, isShort)));
        }

        foreach (var change in batch.Records ?? [])
        {
            Append(hash, Encoding.UTF8.GetBytes(change.Name));
            foreach (var value in change.GetContent())
            {
                Append(hash, value.Span);
            }
        }

        return hash.GetHashAndReset();
    }

    /// <summary>Returns the text whose hash is stored. A new option may appear only if it is set.</summary>
    /// <param name="options">Options of a message.</param>
    /// <param name="isShort">Whether to return the text of 1.0.0, if that can express the options.</param>
    private static string TextOf(MessageOptions options, bool isShort) =>
        $"MessageOptions {{ {TimeOf(options)}, Priority = {options.Priority}, "
        + $"IdempotencyKey = {options.IdempotencyKey}, OrderingKey = {options.OrderingKey}, "
        + (
            isShort && options is { Debounce: null, FairnessKey: null }
                ? $"PartitionKey = {options.PartitionKey} }}"
                : $"Debounce = {options.Debounce}, PartitionKey = {options.PartitionKey}, "
                    + $"FairnessKey = {options.FairnessKey} }}"
        );

    private static string TimeOf(MessageOptions options) =>
        options.DueMs == 0 ? $"Delay = {options.Delay}" : $"DueMs = {options.DueMs}";

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> bytes)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
        hash.AppendData(length);
        hash.AppendData(bytes);
    }
}
