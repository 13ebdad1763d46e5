using System.Buffers;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    private readonly List<KvBlobReader> _blobReaders = [];
    private readonly List<KvBlobWriter> _blobWriters = [];

    private BlobStore Blobs => runner.Blobs;

    public async ValueTask<KvBlobReader?> OpenBlobReadAsync(KvKey key, CancellationToken ct)
    {
        var function = Function;
        DemandAccess(function, key.Span, KeyOperations.Get);
        var (partition, local) = runner.Commits.Locate(function.Address.App, key);
        if (!_isAtomic)
        {
            Carried?.Drop();
        }

        await ConfirmAsync(ct);
        try
        {
            var reader =
                _isAtomic && partition == Call.Home
                    ? await OpenOwnBlobAsync(function, local, ct)
                    : await Blobs.OpenReadAsync(partition, local, ct);
            if (reader is not null)
            {
                _ownKey.RecordRead(key.Span, reader.Number);
                _blobReaders.Add(reader);
            }

            return reader;
        }
        catch (StorageException failure)
        {
            throw ToException(failure);
        }
    }

    public async ValueTask<KvBlobWriter> OpenBlobWriteAsync(KvKey key, CancellationToken ct)
    {
        var function = Function;
        DemandAccess(function, key.Span, KeyOperations.Set);
        if (key.Span.StartsWith("@"u8))
        {
            DemandAccess(CapabilityCheck.Denied(KvRejection.OtherApp(key.Span, function)));
        }

        ThrowIfDryRun("writes a blob");
        var partition = runner.Commits.PartitionOf(function.Address.App, key.Span);
        if (_isAtomic && partition != Call.Home)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                KvRejection.CrossPartition(Call.Home, partition).Reason!
            );
        }

        Carried?.Drop();
        await ConfirmAsync(ct);
        var writer = Blobs.OpenWrite(partition, key, isOfInvocation: true);
        _blobWriters.Add(writer);
        return writer;
    }

    private async ValueTask<KvBlobReader?> OpenOwnBlobAsync(
        DeployedFunction function,
        KvKey key,
        CancellationToken ct
    )
    {
        var transaction = EnsureTransaction(function);
        var value = new ArrayBufferWriter<byte>();
        var read = await transaction.GetAsync(key, value, ct);
        if (!read.Found)
        {
            return null;
        }

        return await Blobs.OpenReadAsync(Call.Home, key, read, value.WrittenMemory, ct)
            ?? throw transaction.MarkConflicted();
    }

    /// <summary>
    /// Closes all readers and releases all writers. Blobs that were not committed can then be
    /// deleted.
    /// </summary>
    private void CloseBlobs()
    {
        if (_blobReaders.Count + _blobWriters.Count == 0)
        {
            return;
        }

        _blobReaders.ForEach(reader => reader.Dispose());
        _blobReaders.Clear();
        _blobWriters.ForEach(writer => writer.Release());
        _blobWriters.Clear();
    }
}
