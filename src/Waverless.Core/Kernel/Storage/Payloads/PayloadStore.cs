using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>Writes and reads the blobs that hold large payloads. Thread-safe.</summary>
/// <remarks>The folder's README explains who owns such a blob.</remarks>
internal sealed class PayloadStore(IStorageEngine engine, BlobStore blobs, IScratchFiles files)
    : IPlugin
{
    private Task _lastInspection = Task.CompletedTask;

    /// <summary>Holds streams between their send and its commit.</summary>
    public IScratchFiles Files => files;

    /// <summary>Describes a payload that the partition of its event lacks.</summary>
    public static string Missing(PayloadRef reference) =>
        $"The store has no object for the {reference.Length} bytes of the message's payload.";

    /// <summary>Makes a commit publish a complete blob as a payload.</summary>
    public static void Attach(Commit commit, PayloadRef reference, KvBlob blob)
    {
        commit.RequirePresent(BlobKeys.Owner(blob.Descriptor.Id.Span), KeyArea.System);
        commit.Put(((KvKey)reference.Key).Span, blob.Descriptor.Encode(), KeyArea.System);
    }

    /// <summary>Begins the blob of a payload. Dispose the writer after the commit of the event.</summary>
    public KvBlobWriter OpenWrite(PartitionId partition, PayloadRef reference, bool isAccepted)
    {
        var writer = blobs.OpenWrite(partition, PayloadKeys.OwnerOf(reference.Key));
        writer.IgnoresQuota = isAccepted;
        return writer;
    }

    /// <summary>Writes the payloads that a commit carries, attaches them, and applies the commit.</summary>
    /// <remarks>The blobs of a commit that does not take effect are deleted in the background.</remarks>
    public async ValueTask<CommitResult> CommitAsync(
        PartitionId partition,
        Commit commit,
        Func<ValueTask<CommitResult>> apply,
        CancellationToken ct
    )
    {
        List<KvBlobWriter> writers = [];
        try
        {
            var before = commit.ConditionCount;
            if (await WriteAsync(partition, commit, writers, ct) is { } refusal)
            {
                return refusal;
            }

            var after = commit.ConditionCount;
            var result = await apply();
            var isExpired =
                result.Status == CommitStatus.ConditionFailed
                && result.FailedCondition >= before
                && result.FailedCondition < after;
            return isExpired ? Unwritten("Its object was deleted before the commit.") : result;
        }
        finally
        {
            foreach (var writer in writers)
            {
                await writer.DisposeAsync();
            }
        }
    }

    /// <summary>Opens a payload. Returns null if the partition lacks it.</summary>
    /// <param name="partition">Partition of the event.</param>
    /// <param name="reference">The payload.</param>
    /// <param name="revision">Revision of the event, which may not be durable yet. 0 if it is.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The partition is unavailable.</exception>
    public async ValueTask<KvBlobReader?> OpenAsync(
        PartitionId partition,
        PayloadRef reference,
        ulong revision,
        CancellationToken ct
    ) =>
        await new RecordReader(engine, partition, revision).ReadEntryAsync(
            ((KvKey)reference.Key).Utf8,
            ct
        )
            is null
            ? null
            : await blobs.OpenReadAsync(partition, PayloadKeys.OwnerOf(reference.Key), ct);

    /// <summary>Returns a message with its whole payload. Null if the partition lacks the blob.</summary>
    /// <inheritdoc cref="OpenAsync" path="/exception"/>
    public async ValueTask<EventRecord?> LoadAsync(
        PartitionId partition,
        EventRecord record,
        ulong revision,
        CancellationToken ct
    )
    {
        if (record.Stored is not { IsAttachment: false } reference)
        {
            return record;
        }

        using var reader = await OpenAsync(partition, reference, revision, ct);
        if (reader is null)
        {
            return null;
        }

        var head = record.Payload.Length;
        var payload = new byte[head + reader.Length];
        record.Payload.CopyTo(payload);
        for (var at = 0; at < reader.Length; )
        {
            at += await reader.ReadAsync(at, payload.AsMemory(head + at), ct);
        }

        return record with
        {
            Payload = payload,
            Stored = null,
        };
    }

    /// <summary>Derives a value from a whole message. Only one call has a payload in memory.</summary>
    /// <inheritdoc cref="OpenAsync" path="/exception"/>
    public async ValueTask<T> InspectAsync<T>(
        PartitionId partition,
        EventRecord record,
        Func<EventRecord, T> inspect
    )
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastInspection, ended.Task);
        try
        {
            return inspect(await LoadAsync(partition, record, 0, CancellationToken.None) ?? record);
        }
        finally
        {
            ended.SetResult();
        }
    }

    private static CommitResult Unwritten(string? reason, FailureCode code = FailureCode.None) =>
        CommitResult.Rejected(
            CommitRejection.Unavailable,
            $"A large payload could not be stored, so nothing was written; try again. {reason}",
            code
        );

    private async ValueTask<CommitResult?> WriteAsync(
        PartitionId partition,
        Commit commit,
        List<KvBlobWriter> writers,
        CancellationToken ct
    )
    {
        try
        {
            foreach (var payload in commit.Payloads!.DistinctBy(one => one.Reference.Key))
            {
                var writer = OpenWrite(partition, payload.Reference, payload.IsAccepted);
                writers.Add(writer);
                if (await FillAsync(writer, payload, ct) is { } blob)
                {
                    Attach(commit, payload.Reference, blob);
                }
            }

            return null;
        }
        catch (KvWriteException refused)
        {
            return refused.Result.Status == CommitStatus.Rejected
                ? refused.Result
                : Unwritten(refused.Result.Reason);
        }
        catch (StorageException failure)
        {
            return Unwritten(failure.Message, failure.Code);
        }
    }

    /// <summary>Returns null if the payload to copy is gone, as it is after an erasure.</summary>
    private async ValueTask<KvBlob?> FillAsync(
        KvBlobWriter writer,
        CarriedPayload payload,
        CancellationToken ct
    )
    {
        if (payload.Content is { } content)
        {
            await content.CopyToAsync(writer.WriteAsync, ct);
            return await writer.CompleteAsync(ct);
        }

        using var reader = await OpenAsync(payload.From, payload.Reference, 0, ct);
        return reader is null ? null : await writer.CompleteAsync(reader.AsStream(), ct);
    }
}
