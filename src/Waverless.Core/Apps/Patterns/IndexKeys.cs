namespace Waverless.Apps;

/// <summary>
/// Keys that contain the indexes of entities. Index keys change together with the entities. To avoid
/// unwanted invocations, an index key triggers a function only if the function's key pattern begins
/// with <see cref="Prefix"/>.
/// </summary>
internal static class IndexKeys
{
    /// <summary>Prefix of all index keys.</summary>
    public const string Prefix = "~index/";

    /// <summary>Last part of the key that lists the indexes of an entity type.</summary>
    public const string State = ".ready";

    /// <summary>Last part of the key with the progress of an index build.</summary>
    public const string Build = ".build";

    /// <summary>Part of the keys that serialize the writes of unique values.</summary>
    public const string Guards = ".unique/";

    /// <summary>Returns whether a key belongs to an index.</summary>
    public static bool Contains(ReadOnlySpan<byte> key) => key.StartsWith("~index/"u8);

    /// <summary>
    /// Returns whether a key is an index entry of an entity. The key of an entry ends with <c>!</c> and
    /// the entity's key.
    /// </summary>
    public static bool IsEntryOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> entity) =>
        Contains(key) && key.EndsWith(entity) && key[..^entity.Length].EndsWith((byte)'!');

    /// <summary>
    /// Returns whether the key is an index key and the pattern does not begin with
    /// <see cref="Prefix"/>.
    /// </summary>
    public static bool AreHiddenFrom(KeyPattern pattern, ReadOnlySpan<byte> key) =>
        Contains(key) && !Contains(pattern.LiteralPrefix);
}
