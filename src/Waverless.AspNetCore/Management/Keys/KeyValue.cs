using Waverless.Entities.Maintenance;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>A value that is being written to the store. Long values are stored as blobs.</summary>
internal sealed class KeyValue : IAsyncDisposable
{
    private readonly KvKey _key;
    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly KvBlobWriter? _writer;
    private readonly KvBlob? _blob;

    private KeyValue(KvKey key, ReadOnlyMemory<byte> bytes, KvBlobWriter? writer, KvBlob? blob) =>
        (_key, _bytes, _writer, _blob) = (key, bytes, writer, blob);

    /// <summary>The value. Empty for a blob.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes;

    public bool IsBlob => _blob is not null;

    public static KeyValue Of(KvKey key, ReadOnlyMemory<byte> bytes) => new(key, bytes, null, null);

    /// <summary>Reads a value of at most <c>bytesMax</c> bytes. Null means any length.</summary>
    /// <exception cref="KvWriteException">
    /// The value exceeds the limit for blobs, or the store is full.
    /// </exception>
    public static async Task<KeyValue> ReadAsync(
        IKvStore store,
        KvKey key,
        Stream body,
        long? bytesMax,
        CancellationToken ct
    )
    {
        var most = new KvLimits().ValueBytesMax;
        var buffer = new byte[Math.Min(bytesMax ?? most, most) + 1];
        var length = await body.ReadAtLeastAsync(buffer, buffer.Length, false, ct);
        if (length <= most)
        {
            return new KeyValue(key, buffer.AsMemory(0, length), null, null);
        }

        var writer = await store.OpenBlobWriteAsync(key, ct);
        try
        {
            while (length > 0)
            {
                await writer.WriteAsync(buffer.AsMemory(0, length), ct);
                length = await body.ReadAsync(buffer, ct);
            }

            return new KeyValue(key, default, writer, await writer.CompleteAsync(ct));
        }
        catch
        {
            await writer.DisposeAsync();
            throw;
        }
    }

    /// <summary>Commits the value, together with the index entries if the key belongs to an entity.</summary>
    public ValueTask<CommitResult> CommitAsync(KeyEdit edit, TimeSpan? lifetime) =>
        edit.SetAsync(
            _blob is null ? _bytes : "blob"u8.ToArray(),
            lifetime,
            batch => AddTo(batch, lifetime)
        );

    private void AddTo(KvBatch batch, TimeSpan? lifetime)
    {
        _ = (_blob, lifetime) switch
        {
            (null, null) => batch.Set(_key, _bytes.Span),
            (null, { } time) => batch.Set(_key, _bytes.Span, time),
            ({ } blob, null) => batch.SetBlob(blob),
            ({ } blob, { } time) => batch.SetBlob(blob, time),
        };
    }

    public ValueTask DisposeAsync() => _writer?.DisposeAsync() ?? default;
}
