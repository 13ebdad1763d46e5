namespace Waverless.Splitting;

/// <summary>One input of a run: a stream, keys, objects of a bucket, or another run's result.</summary>
/// <remarks>
/// <para>
/// Each stream, key and object is a <em>source</em>. No part spans two sources, and the function that splits
/// receives the name of its part's source as the parameter <c>source</c>. A run has up to 100,000 sources.
/// </para>
/// <para>
/// A stored source is not copied, unless it is compressed or is not UTF-8. It must therefore stay as it is
/// until the run has ended. The run fails if it finds a source changed or deleted.
/// </para>
/// </remarks>
public sealed record SplitInput
{
    /// <summary>Name of the source of an upload that has no name.</summary>
    internal const string NameDefault = "input";

    private SplitInput(SplitInputKind kind, string name)
    {
        Kind = kind;
        Name = name;
    }

    /// <summary>
    /// The content type, such as <c>text/csv; charset=windows-1252</c>. Default: null, for the type that is
    /// stored with each source.
    /// </summary>
    /// <remarks><see cref="SplitAttribute.ContentType"/> describes the types and their precedence.</remarks>
    public string? ContentType { get; init; }

    /// <summary>
    /// <c>gzip</c>, <c>deflate</c>, <c>br</c> or <c>identity</c>. Default: null, for the encoding that is
    /// stored with each source, or else the declared one.
    /// </summary>
    public string? ContentEncoding { get; init; }

    internal SplitInputKind Kind { get; }

    /// <summary>The name of the stream or run, the key, or the prefix.</summary>
    internal string Name { get; }

    /// <summary>The bucket, or the function of the run. Null for other kinds.</summary>
    internal string? Owner { get; private init; }

    internal Stream? Content { get; private init; }

    /// <summary>Reads a stream once, and stores its parts. The stream stays open.</summary>
    /// <param name="content">The bytes.</param>
    /// <param name="name">Name of the source.</param>
    public static SplitInput FromStream(Stream content, string name = NameDefault)
    {
        ArgumentNullException.ThrowIfNull(content);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new(SplitInputKind.Stream, name) { Content = content };
    }

    /// <summary>Reads a value or blob of the function's app. The key is the name of the source.</summary>
    /// <param name="key">The key, which must exist.</param>
    public static SplitInput FromKey(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return new(SplitInputKind.Key, key);
    }

    /// <summary>Reads the values and blobs of the function's app whose keys begin with a prefix.</summary>
    /// <param name="prefix">The prefix, which must match a key. Sources are in the order of the keys.</param>
    public static SplitInput FromPrefix(string prefix)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        return new(SplitInputKind.Prefix, prefix);
    }

    /// <summary>Reads the objects of a bucket whose names begin with a prefix, in their order.</summary>
    /// <param name="bucket">Key of an <see cref="Kv.IObjectStore"/> in the services of every host.</param>
    /// <param name="prefix">The prefix, which must match an object. Empty for all objects.</param>
    public static SplitInput FromBucket(string bucket, string prefix)
    {
        ArgumentException.ThrowIfNullOrEmpty(bucket);
        ArgumentNullException.ThrowIfNull(prefix);
        return new(SplitInputKind.Bucket, prefix) { Owner = bucket };
    }

    /// <summary>Reads the result of a run that has succeeded. That run's name is the source's name.</summary>
    /// <remarks>The result is read as lines of UTF-8, also by a function that declares CSV.</remarks>
    /// <param name="function">Address of the function that has split that run's input.</param>
    /// <param name="run">Name of that run.</param>
    public static SplitInput FromRun(string function, string run)
    {
        ArgumentException.ThrowIfNullOrEmpty(function);
        ArgumentException.ThrowIfNullOrEmpty(run);
        return new(SplitInputKind.Run, run) { Owner = function };
    }
}

internal enum SplitInputKind
{
    Stream,
    Key,
    Prefix,
    Bucket,
    Run,
}
