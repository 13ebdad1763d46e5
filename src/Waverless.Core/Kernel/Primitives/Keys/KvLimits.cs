namespace Waverless.Kv;

/// <summary>Size limits of the store.</summary>
public sealed record KvLimits
{
    /// <summary>
    /// Extra length in bytes that is allowed for system keys. A system key can consist of a prefix
    /// and an app key, so it needs a higher limit than an app key.
    /// </summary>
    internal const int SystemKeyBytesExtra = 512;

    /// <summary>Maximum length of a key in bytes.</summary>
    /// <value>Default: 1 KiB.</value>
    public int KeyBytesMax { get; init; } = 1024;

    /// <summary>Maximum length of a value in bytes.</summary>
    /// <value>Default: 1 MiB.</value>
    public int ValueBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Maximum length of a blob in bytes.</summary>
    /// <value>Default: 1 GiB.</value>
    public long BlobBytesMax { get; init; } = 1024L * 1024 * 1024;

    /// <summary>Maximum number of operations in one batch.</summary>
    /// <value>Default: 10,000.</value>
    public int BatchOperationsMax { get; init; } = 10_000;

    /// <summary>Maximum encoded size of one batch in bytes.</summary>
    /// <value>Default: 16 MiB.</value>
    public int BatchBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>Maximum number of entries in one page of a scan.</summary>
    /// <value>Default: 1,000.</value>
    public int PageEntriesMax { get; init; } = 1_000;

    /// <summary>
    /// Maximum total size of the keys and values in one page of a scan, in bytes.
    /// </summary>
    /// <value>Default: 4 MiB.</value>
    public int PageBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>Maximum number of messages in one commit.</summary>
    internal int MessagesMax { get; init; } = 1_000;

    /// <summary>Maximum size of a stored response. The default fits into a value as Base64.</summary>
    internal int ResultBytesMax { get; init; } = 512 * 1024;
}
