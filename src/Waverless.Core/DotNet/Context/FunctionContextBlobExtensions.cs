using Waverless.Kv;

namespace Waverless.Runtime;

/// <summary>Extension methods for writing whole blobs.</summary>
public static class FunctionContextBlobExtensions
{
    /// <summary>
    /// Writes the content of a stream as the value of a key. The value becomes visible together
    /// with the function's other writes.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <param name="content">Stream to read to its end.</param>
    /// <exception cref="Invocations.InvocationRefusedException">
    /// The write failed for one of the reasons listed for
    /// <see cref="FunctionContext.CommitAsync"/>.
    /// </exception>
    /// <exception cref="KvWriteException">
    /// The content is longer than <see cref="KvLimits.BlobBytesMax"/> or exceeds the quota, or the
    /// store is full.
    /// </exception>
    public static ValueTask SetBlobAsync(this FunctionContext context, KvKey key, Stream content) =>
        context.SetBlobAsync(key, content, contentType: null);

    /// <summary>
    /// Writes the content of a stream as the value of a key, together with its content type and a
    /// name for downloads. The value becomes visible together with the function's other writes.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <param name="content">Stream to read to its end.</param>
    /// <param name="contentType">Content type, for example <c>image/png</c>. Can be null.</param>
    /// <param name="fileName">Name for downloads, for example <c>cat.png</c>. Can be null.</param>
    /// <exception cref="Invocations.InvocationRefusedException">
    /// The write failed for one of the reasons listed for
    /// <see cref="FunctionContext.CommitAsync"/>.
    /// </exception>
    /// <exception cref="KvWriteException">
    /// The content is longer than <see cref="KvLimits.BlobBytesMax"/> or exceeds the quota, or the
    /// store is full.
    /// </exception>
    public static async ValueTask SetBlobAsync(
        this FunctionContext context,
        KvKey key,
        Stream content,
        string? contentType,
        string? fileName = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(content);
        await using var writer = await context.OpenBlobWriteAsync(key);
        (writer.ContentType, writer.FileName) = (contentType, fileName);
        var blob = await writer.CompleteAsync(content, context.NodeToken);
        await context.CommitAsync(new KvBatch().SetBlob(blob));
    }
}
