using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Hosting.Buckets;

/// <summary>The objects below a prefix of a bucket. A subclass sends the requests of its service.</summary>
/// <remarks>A key is the prefix followed by the name of an object.</remarks>
internal abstract class Bucket : IObjectStore
{
    /// <summary>
    /// Time for one call, including the client's retries, and for each read of a response. After this time
    /// the call fails as unavailable. By default, the client of S3 would wait forever.
    /// </summary>
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(5);

    // No service has larger objects, so a larger count means the rest of the object.
    private const long RestOfObject = 1L << 50;

    private readonly string _title;
    private readonly string _prefix;

    /// <param name="title">Names the bucket in errors, as in <c>S3 bucket 'shop'</c>.</param>
    /// <param name="prefix">A result of <see cref="BucketNames.ToPrefix"/>.</param>
    protected Bucket(string title, string prefix)
    {
        _title = title;
        _prefix = prefix;
    }

    /// <summary>The clock of the timeouts. It is not the host's clock, which a test host advances.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>Number of objects that one request lists.</summary>
    public int PageSize { get; set; } = 1000;

    public async ValueTask WriteAsync(
        string name,
        ReadOnlyMemory<byte> content,
        CancellationToken ct
    )
    {
        using var call = Begin("write", name, ct);
        try
        {
            BucketNames.CheckName(name);
            var bytes = MemoryMarshal.TryGetArray(content, out var array)
                ? array
                : content.ToArray();
            using var body = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, false);
            await PutAsync(_prefix + name, body, call.Token);
        }
        catch (Exception error)
        {
            throw call.Explain(error);
        }
    }

    public async ValueTask<ObjectContent?> OpenReadAsync(
        string name,
        long offset,
        long count,
        CancellationToken ct
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        using var call = Begin("read", name, ct);
        BucketDownload? found = null;
        try
        {
            BucketNames.CheckName(name);
            found = await DownloadAsync(_prefix + name, offset, count, call.Token);
            return found is null ? null : ToContent(name, found, offset, count);
        }
        catch (Exception error)
        {
            found?.Dispose();
            throw call.Explain(error);
        }
    }

    public async ValueTask DeleteAsync(string name, CancellationToken ct)
    {
        using var call = Begin("delete", name, ct);
        try
        {
            BucketNames.CheckName(name);
            await RemoveAsync(_prefix + name, call.Token);
        }
        catch (Exception error)
        {
            throw call.Explain(error);
        }
    }

    public async IAsyncEnumerable<ObjectEntry> ListAsync(
        string prefix,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var start = _prefix + prefix;
        string? next = null;
        do
        {
            var page = await ReadPageAsync(prefix, next, ct);
            foreach (var entry in page.Entries)
            {
                var isFolder = entry.Length == 0 && entry.Name.EndsWith('/');
                if (!isFolder && entry.Name.StartsWith(start, StringComparison.Ordinal))
                {
                    yield return ToEntry(entry.Name[_prefix.Length..], entry.Length, entry.Version);
                }
            }

            next = page.Next;
        } while (!string.IsNullOrEmpty(next));
    }

    /// <summary>Starts the timeout of a call.</summary>
    public BucketCall Begin(string verb, string name, CancellationToken ct) =>
        new(this, (_title, verb, _prefix + name), ct);

    /// <summary>Returns the service's answer in an exception of its client. Null if it has none.</summary>
    public abstract BucketAnswer? AnswerOf(Exception error);

    /// <summary>Stores an object with one request, whose content the service verifies.</summary>
    protected abstract Task PutAsync(string key, Stream content, CancellationToken ct);

    /// <summary>Requests a range. A null count means the rest. Returns null for a missing object.</summary>
    protected abstract Task<BucketDownload?> GetAsync(
        string key,
        long offset,
        long? count,
        CancellationToken ct
    );

    /// <summary>Requests only the headers of an object. Returns null for a missing object.</summary>
    protected abstract Task<BucketDownload?> HeadAsync(string key, CancellationToken ct);

    /// <summary>Deletes an object, if it exists.</summary>
    protected abstract Task RemoveAsync(string key, CancellationToken ct);

    /// <summary>Requests the page of keys that follows a token, or the first page.</summary>
    protected abstract Task<BucketPage> ListPageAsync(
        string prefix,
        string? token,
        CancellationToken ct
    );

    /// <summary>Requests a range that can be empty, which HTTP cannot express.</summary>
    protected async Task<BucketDownload?> DownloadAsync(
        string key,
        long offset,
        long count,
        CancellationToken ct
    )
    {
        try
        {
            // The answer to HEAD has no body, so S3 could not say whether the key or the bucket is missing.
            long? requested = count < RestOfObject ? Math.Max(count, 1) : null;
            var range = await GetAsync(key, offset, requested, ct);
            if (offset == 0 || range is not { ContentLength: 0 })
            {
                return range;
            }

            // At the end of a blob, Azurite answers with an empty body instead of the status 416.
            range.Dispose();
        }
        catch (Exception error) when (AnswerOf(error) is { Status: 416 })
        {
            // The object has no byte at the offset.
        }

        var found = await HeadAsync(key, ct);
        return found?.ContentLength > offset
            ? throw new IOException("The object was replaced during the request.")
            : found;
    }

    // A header has the ETag in quotes, and a list can have it without them.
    private static ObjectEntry ToEntry(string name, long length, string etag) =>
        new(name, length, etag.Trim('"'));

    private ObjectContent ToContent(string name, BucketDownload found, long offset, long count)
    {
        var (first, length) = ContentRangeHeaderValue.TryParse(found.ContentRange, out var range)
            ? (range.From, range.Length ?? -1)
            : (0, found.ContentLength);
        var expected = Math.Min(count, Math.Max(length - offset, 0));
        if (length < 0 || (expected > 0 && first != offset))
        {
            throw new NotSupportedException(
                "The answer is not the requested range of the stored bytes. "
                    + "Use a service and proxies that support the header 'Range'."
            );
        }

        var body = new BucketStream(this, name, found.Body, expected);
        return new(ToEntry(name, length, found.ETag), body)
        {
            ContentType = found.ContentType is "" ? null : found.ContentType,
            ContentEncoding = found.ContentEncoding is "" ? null : found.ContentEncoding,
        };
    }

    private async Task<BucketPage> ReadPageAsync(string prefix, string? token, CancellationToken ct)
    {
        using var call = Begin("list", prefix, ct);
        try
        {
            BucketNames.CheckStart(prefix);
            var page = await ListPageAsync(_prefix + prefix, token, call.Token);
            return token is not null && page.Next == token
                ? throw new NotSupportedException(
                    "The list repeats a page. Use a service that supports continuation tokens."
                )
                : page;
        }
        catch (Exception error)
        {
            throw call.Explain(error);
        }
    }
}

/// <summary>The answer to a request for an object.</summary>
/// <param name="ETag">The ETag, with or without quotes.</param>
/// <param name="ContentLength">Length of the body, or for HEAD of the object. -1 if it is unknown.</param>
/// <param name="Body">The body, which is empty for HEAD.</param>
internal sealed record BucketDownload(string ETag, long ContentLength, Stream Body) : IDisposable
{
    public string? ContentRange { get; init; }

    public string? ContentType { get; init; }

    public string? ContentEncoding { get; init; }

    /// <summary>Null if the bucket keeps no versions.</summary>
    public string? VersionId { get; init; }

    public void Dispose() => Body.Dispose();
}

/// <summary>One answer to a request for a list. It can be empty although more pages follow.</summary>
/// <param name="Entries">The objects, with their keys as names.</param>
/// <param name="Next">Token of the next page. Null or empty for the last page.</param>
internal sealed record BucketPage(IReadOnlyList<ObjectEntry> Entries, string? Next);
