namespace Waverless.Kv;

/// <summary>Stores named sequences of bytes, as a folder or a bucket does. Thread-safe.</summary>
/// <remarks>
/// A name consists of segments that <c>/</c> separates. Each method throws <see cref="StorageException"/>:
/// with <c>Unavailable</c> if a later call can succeed, and with <c>Failed</c> if an operator must act.
/// </remarks>
public interface IObjectStore
{
    /// <summary>Stores an object, which is whole and durable when the call returns.</summary>
    /// <remarks>The node passes at most 16 MiB, and repeats a name only with the same content.</remarks>
    /// <param name="name">Name of the object.</param>
    /// <param name="content">The bytes. The memory can be reused after the call has completed.</param>
    /// <param name="ct">Cancels the operation, after which the object is whole or absent.</param>
    ValueTask WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct);

    /// <summary>Opens a range of an object. Returns null if the object does not exist.</summary>
    /// <param name="name">Name of the object.</param>
    /// <param name="offset">Position of the first byte, at most the length of the object.</param>
    /// <param name="count">Maximum number of bytes. <see cref="long.MaxValue"/> reads to the end.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<ObjectContent?> OpenReadAsync(
        string name,
        long offset,
        long count,
        CancellationToken ct
    );

    /// <summary>Deletes an object. Does nothing if the object does not exist.</summary>
    /// <param name="name">Name of the object.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask DeleteAsync(string name, CancellationToken ct);

    /// <summary>Returns all objects whose names begin with a prefix, in any order.</summary>
    /// <param name="prefix">The prefix, which need not end with a segment.</param>
    /// <param name="ct">Cancels the operation.</param>
    IAsyncEnumerable<ObjectEntry> ListAsync(string prefix, CancellationToken ct);
}

/// <summary>An object of an <see cref="IObjectStore"/>.</summary>
/// <param name="Name">Name of the object.</param>
/// <param name="Length">Size of the whole object in bytes.</param>
/// <param name="Version">Text that changes when the object is replaced, such as its ETag.</param>
public sealed record ObjectEntry(string Name, long Length, string Version);

/// <summary>A range of an object. The caller disposes the stream.</summary>
/// <param name="Entry">The object.</param>
/// <param name="Stream">The stored bytes. A failed read throws <see cref="IOException"/>.</param>
public sealed record ObjectContent(ObjectEntry Entry, Stream Stream)
{
    /// <summary>The object's <c>Content-Type</c>. Null if it has none.</summary>
    public string? ContentType { get; init; }

    /// <summary>The object's <c>Content-Encoding</c>, which is not decoded. Null if it has none.</summary>
    public string? ContentEncoding { get; init; }
}
