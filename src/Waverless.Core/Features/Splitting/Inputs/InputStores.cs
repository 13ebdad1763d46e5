using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Opens the stored sources of runs, in the version with which a run began. Thread-safe.</summary>
/// <param name="stores">Returns the keys of an app under their stored names.</param>
/// <param name="buckets">Returns a named bucket. Null if the host has none with that name.</param>
internal sealed class InputStores(
    Func<string, AppKvStore> stores,
    Func<string, IObjectStore?> buckets
) : IPlugin
{
    /// <summary>Returns the exception for a read that a later attempt repeats.</summary>
    public static InvocationRefusedException Interrupted(IOException failure) =>
        new(InvocationStatus.Unavailable, $"The input could not be read: {failure.Message}");

    /// <exception cref="InvocationRefusedException">The host has no such bucket.</exception>
    public IObjectStore BucketOf(string name) =>
        buckets(name)
        ?? throw new InvocationRefusedException(
            InvocationStatus.NotFound,
            $"This host has no bucket '{name}'. Register an IObjectStore with that key on every host."
        );

    /// <summary>Opens each source in turn, and closes it when the next one is requested.</summary>
    /// <exception cref="InvocationRefusedException">A source has changed.</exception>
    public async IAsyncEnumerable<InputSource> OpenEachAsync(
        IEnumerable<StoredSource> sources,
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        foreach (var stored in sources)
        {
            var source = await OpenAsync(stored, 0, long.MaxValue, ct);
            await using (source.Content)
            {
                yield return source;
            }
        }
    }

    /// <summary>Opens a range. The caller disposes its content, which can continue after the range.</summary>
    /// <exception cref="InvocationRefusedException">The source has changed.</exception>
    public async ValueTask<InputSource> OpenAsync(
        StoredSource stored,
        long start,
        long count,
        CancellationToken ct
    )
    {
        var opened = stored.Bucket is { } bucket
            ? await OpenObjectAsync(BucketOf(bucket), stored, start, count, ct)
            : await OpenValueAsync(stored, start, ct);
        return opened
            ?? throw new InvocationRefusedException(
                InvocationStatus.Conflict,
                $"The input '{stored.Name ?? stored.Key}' was changed or deleted during the run. "
                    + "Start the run again, and keep its inputs until it has ended."
            );
    }

    private static async ValueTask<InputSource?> OpenObjectAsync(
        IObjectStore bucket,
        StoredSource stored,
        long start,
        long count,
        CancellationToken ct
    )
    {
        ObjectContent? content;
        try
        {
            content = await OpenRangeAsync(bucket, stored, start, count, ct);
        }
        catch (Exception failure) when (start > 0 && failure is not OperationCanceledException)
        {
            // The range is not valid if the object has shrunk.
            if (await HasVersionAsync(bucket, stored, ct))
            {
                throw;
            }

            return null;
        }

        if (content is null)
        {
            return null;
        }

        if (content.Entry.Version != stored.Version)
        {
            await content.Stream.DisposeAsync();
            return null;
        }

        return SourceOf(stored, content.Stream, content.ContentType, content.ContentEncoding);
    }

    private static async ValueTask<ObjectContent?> OpenRangeAsync(
        IObjectStore bucket,
        StoredSource stored,
        long start,
        long count,
        CancellationToken ct
    )
    {
        try
        {
            return await bucket.OpenReadAsync(stored.Key, start, count, ct);
        }
        catch (StorageException failure) when (failure.Error == StorageError.Failed)
        {
            // A failure of the node's own store would postpone the event without an end.
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"The input '{stored.Name ?? stored.Key}' cannot be read: {failure.Message}"
            );
        }
    }

    private static async ValueTask<bool> HasVersionAsync(
        IObjectStore bucket,
        StoredSource stored,
        CancellationToken ct
    )
    {
        var content = await OpenRangeAsync(bucket, stored, 0, 1, ct);
        await using var unread = content?.Stream;
        return content?.Entry.Version == stored.Version;
    }

    private static InputSource SourceOf(
        StoredSource stored,
        Stream content,
        string? type,
        string? encoding
    ) =>
        new(stored.Name ?? stored.Key, content)
        {
            ContentType = stored.ContentType ?? type,
            ContentEncoding = stored.ContentEncoding ?? encoding,
            Stored = stored,
        };

    private async ValueTask<InputSource?> OpenValueAsync(
        StoredSource stored,
        long start,
        CancellationToken ct
    )
    {
        var keys = RunStore.KeysOf(stores(stored.App!), stored.Tenant);
        var value = await keys.OpenBlobReadAsync(KvKey.FromString(stored.Key), ct);
        if (value is null || StoredSource.VersionOf(value) != stored.Version)
        {
            value?.Dispose();
            return null;
        }

        var content = value.AsStream();
        content.Position = start;
        return SourceOf(stored, content, value.ContentType, encoding: null);
    }
}
