using System.Buffers;
using System.Text;
using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>Convenience methods for <see cref="IKvStore"/>.</summary>
/// <remarks>A refused write throws <see cref="KvWriteException"/>.</remarks>
public static class KvStoreExtensions
{
    /// <summary>Returns a key with its value. Null if the key is absent.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="ct">Cancels the operation.</param>
    public static async ValueTask<KvEntry?> GetAsync(
        this IKvStore store,
        KvKey key,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(store);
        var into = new ArrayBufferWriter<byte>();
        var read = await store.GetAsync(key, into, ct);
        return read.Found
            ? new KvEntry(key, into.WrittenMemory, read.Number, read.DeadlineMs)
            : null;
    }

    /// <summary>Returns the value of a key as UTF-8 text. Null if the key is absent.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="ct">Cancels the operation.</param>
    public static async ValueTask<string?> GetTextAsync(
        this IKvStore store,
        KvKey key,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await store.GetAsync(key, ct) is { } entry
            ? Encoding.UTF8.GetString(entry.Value.Span)
            : null;
    }

    /// <summary>Writes a value.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public static ValueTask<CommitResult> SetAsync(
        this IKvStore store,
        KvKey key,
        ReadOnlyMemory<byte> value,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.CommitAsync(new KvBatch { IsSingle = true }.Set(key, value.Span), ct);
    }

    /// <summary>Writes a value that expires.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="lifetime">
    /// Time after which the value expires, measured in store time from the commit. At least 1 ms.
    /// </param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public static ValueTask<CommitResult> SetAsync(
        this IKvStore store,
        KvKey key,
        ReadOnlyMemory<byte> value,
        TimeSpan lifetime,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.CommitAsync(
            new KvBatch { IsSingle = true }.Set(key, value.Span, lifetime),
            ct
        );
    }

    /// <summary>Writes text as a value in UTF-8.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The text.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public static ValueTask<CommitResult> SetTextAsync(
        this IKvStore store,
        KvKey key,
        string value,
        CancellationToken ct = default
    ) => store.SetAsync(key, Encoding.UTF8.GetBytes(value), ct);

    /// <summary>Writes text as a UTF-8 value that expires.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The text.</param>
    /// <param name="lifetime">
    /// Time after which the value expires, measured in store time from the commit. At least 1 ms.
    /// </param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public static ValueTask<CommitResult> SetTextAsync(
        this IKvStore store,
        KvKey key,
        string value,
        TimeSpan lifetime,
        CancellationToken ct = default
    ) => store.SetAsync(key, Encoding.UTF8.GetBytes(value), lifetime, ct);

    /// <summary>Deletes a key.</summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public static ValueTask<CommitResult> DeleteAsync(
        this IKvStore store,
        KvKey key,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.CommitAsync(new KvBatch { IsSingle = true }.Delete(key), ct);
    }

    /// <summary>
    /// Writes the content of a stream as the value of a key. The value becomes visible when all of
    /// it has been written.
    /// </summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="content">Stream that is read to its end.</param>
    /// <param name="ct">Cancels the operation. The key then remains unchanged.</param>
    /// <exception cref="KvWriteException">
    /// The content is longer than <see cref="KvLimits.BlobBytesMax"/>, the app's storage quota is
    /// exceeded, or the store is full or has failed.
    /// </exception>
    public static ValueTask<CommitResult> SetBlobAsync(
        this IKvStore store,
        KvKey key,
        Stream content,
        CancellationToken ct = default
    ) => store.SetBlobAsync(key, content, contentType: null, ct: ct);

    /// <summary>
    /// Writes the content of a stream as the value of a key, together with its content type and a
    /// name for downloads. The value becomes visible when all of it has been written.
    /// </summary>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">The key.</param>
    /// <param name="content">Stream that is read to its end.</param>
    /// <param name="contentType">Content type, for example <c>image/png</c>. Can be null.</param>
    /// <param name="fileName">Name for downloads, for example <c>cat.png</c>. Can be null.</param>
    /// <param name="ct">Cancels the operation. The key then remains unchanged.</param>
    /// <exception cref="KvWriteException">
    /// The content is longer than <see cref="KvLimits.BlobBytesMax"/>, the app's storage quota is
    /// exceeded, or the store is full or has failed.
    /// </exception>
    public static async ValueTask<CommitResult> SetBlobAsync(
        this IKvStore store,
        KvKey key,
        Stream content,
        string? contentType,
        string? fileName = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(content);
        await using var writer = await store.OpenBlobWriteAsync(key, ct);
        (writer.ContentType, writer.FileName) = (contentType, fileName);
        var blob = await writer.CompleteAsync(content, ct);
        return await store.CommitAsync(new KvBatch { IsSingle = true }.SetBlob(blob), ct);
    }
}
