using System.Buffers;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>The blobs that an invocation has opened.</summary>
internal sealed class InvocationBlobs(InvocationRun run, BlobStore blobs)
{
    private readonly List<KvBlobReader> _readers = [];
    private readonly List<KvBlobWriter> _writers = [];

    public async ValueTask<KvBlobReader?> OpenReadAsync(KvKey key, CancellationToken ct)
    {
        var function = run.Function;
        run.Permissions.Demand(key.Span, KeyOperations.Get);
        var (partition, local) = run.Commits.Locate(function.Address.App, key);
        if (!run.IsAtomic)
        {
            run.Carried?.Drop();
        }

        await run.ConfirmAsync(ct);
        try
        {
            var reader =
                run.IsAtomic && partition == run.Call.Home && run.Call.Owns(local.Span)
                    ? await OpenOwnBlobAsync(local, ct)
                    : await blobs.OpenReadAsync(partition, local, ct, run);
            if (reader is not null)
            {
                run.Permissions.OwnKey.RecordRead(key.Span, reader.Number);
                while (_readers is [.., { IsDisposed: true } last])
                {
                    run.Hold(-MemoryOf(last));
                    RecordTraffic(last.BytesLoaded, written: 0);
                    _readers.RemoveAt(_readers.Count - 1);
                }

                _readers.Add(reader);
                run.Hold(MemoryOf(reader));
            }

            run.ThrowIfDeleted();
            return reader;
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    public async ValueTask<KvBlobWriter> OpenWriteAsync(KvKey name, CancellationToken ct)
    {
        var key = run.ToStored(name, isWrite: true);
        var function = run.Function;
        run.Permissions.Demand(key.Span, KeyOperations.Set);
        if (key.Span.StartsWith("@"u8))
        {
            KeyPermissions.Demand(CapabilityCheck.Denied(KvRejection.OtherApp(key.Span, function)));
        }

        run.ThrowIfDeleted();
        run.ThrowIfDryRun("writes a blob");
        if (run.IsAtomic)
        {
            run.Call.DemandOwn(key.Span, "writes");
        }

        var partition = run.Commits.PartitionOf(function.Address.App, key.Span);
        if (run.IsAtomic && partition != run.Call.Home)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                KvRejection.OutsideHome(key.Span, run.Call.Home, partition)
            );
        }

        run.Carried?.Drop();
        await run.ConfirmAsync(ct);
        var writer = blobs.OpenWrite(partition, key, isOfInvocation: true).Named(name);
        _writers.Add(writer);
        run.Hold(BlobStore.ChunkBytes);
        return writer;
    }

    /// <summary>Returns the error for a blob that the run has written and not set, or null.</summary>
    public string? FindUnset() =>
        _writers.Select(writer => writer.UnsetKey).FirstOrDefault(key => key is not null)
            is { } unset
            ? $"'{run.Call.Address}' has written the blob '{unset}', but has not set it. "
                + (
                    run.Function.App.Traits.Kind == InstanceKind.Managed
                        ? "Commit a batch with SetBlob(await writer.CompleteAsync()), or call Discard()."
                        : "Set the blob, or close it to discard it."
                )
            : null;

    /// <summary>Adds the open blobs to the traffic of the run, which has ended.</summary>
    public void RecordTraffic()
    {
        _readers.ForEach(reader => RecordTraffic(reader.BytesLoaded, written: 0));
        _writers.ForEach(writer => RecordTraffic(read: 0, writer.Length));
    }

    /// <summary>
    /// Closes all readers and releases all writers. Blobs that were not committed can then be
    /// deleted.
    /// </summary>
    public void Close()
    {
        _readers.ForEach(reader => reader.Dispose());
        _writers.ForEach(writer => writer.Release());
    }

    private async ValueTask<KvBlobReader?> OpenOwnBlobAsync(KvKey key, CancellationToken ct)
    {
        var transaction = run.EnsureTransaction();
        var value = new ArrayBufferWriter<byte>();
        var read = await transaction.GetAsync(key, value, ct);
        if (!read.Found)
        {
            return null;
        }

        // The chunks of a blob are read from the durable state.
        await transaction.ConfirmAsync();
        return await blobs.OpenReadAsync(run.Call.Home, key, read, value.WrittenMemory, ct, run)
            ?? throw transaction.MarkConflicted();
    }

    private void RecordTraffic(long read, long written) =>
        run.Traffic.RecordChunks(1 + (int)((read + written) / BlobStore.ChunkBytes), read, written);

    // A reader holds one chunk of a blob, or all of a plain value.
    private long MemoryOf(KvBlobReader reader) =>
        Math.Min(reader.Length, run.Commits.Limits.ValueBytesMax);
}
