namespace Waverless.Kv;

/// <summary>Kind of a change.</summary>
public enum KvChangeKind
{
    /// <summary>A value was written.</summary>
    Set,

    /// <summary>The key was deleted.</summary>
    Delete,

    /// <summary>The key had expired and was permanently deleted.</summary>
    Expire,
}

/// <summary>One change of a key, as returned by a watch. The object owns its memory.</summary>
/// <param name="Revision">Revision of the commit that made the change.</param>
/// <param name="Kind">Kind of the change.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">
/// The new value. Null if the key was deleted, or if the value is a blob or longer than 4 KiB.
/// Read the key to get such a value.
/// </param>
public sealed record KvChange(
    Revision Revision,
    KvChangeKind Kind,
    KvKey Key,
    ReadOnlyMemory<byte>? Value
);
