using Waverless.Tenancy;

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
        TenantKeys.PrefixLength(entity) is var prefix
        && key.StartsWith(entity[..prefix])
        && Contains(key[prefix..])
        && key.EndsWith(entity[prefix..])
        && key[..^(entity.Length - prefix)].EndsWith((byte)'!');

    /// <summary>
    /// Returns whether the key is an index key and the pattern does not begin with
    /// <see cref="Prefix"/>.
    /// </summary>
    public static bool AreHiddenFrom(KeyPattern pattern, ReadOnlySpan<byte> key) =>
        Contains(key) && !Contains(pattern.LiteralPrefix);

    /// <summary>
    /// Returns whether a key exists once in each partition: the state, the build progress or a guard of
    /// the indexes in that partition.
    /// </summary>
    public static bool IsPerPartition(ReadOnlySpan<byte> key) =>
        Contains(key)
        && (
            key.EndsWith("/.ready"u8)
            || key.EndsWith("/.build"u8)
            || key.TrimEnd("0123456789"u8).EndsWith("/.unique/"u8)
        )
        && key.Contains((byte)'*')
        && EntityOf(key).IsEmpty;

    /// <summary>Returns whether a key guards values of a unique index.</summary>
    public static bool IsGuard(ReadOnlySpan<byte> key) =>
        TenantKeys.Local(key) is var local
        && Contains(local)
        && local.TrimEnd("0123456789"u8).EndsWith("/.unique/"u8)
        && EntityOf(local).IsEmpty;

    /// <summary>Returns the key of the entity that an index entry belongs to. Empty for other keys.</summary>
    /// <remarks>
    /// An entry is <c>~index/PATTERN/NAME/</c>, followed by the values and the entity's key. Each value
    /// is <c>-!</c>, or begins with <c>=</c> and ends with its only <c>!</c>.
    /// </remarks>
    public static ReadOnlySpan<byte> EntityOf(ReadOnlySpan<byte> key)
    {
        var rest =
            Contains(key) && key.IndexOf((byte)'*') is > 0 and var star ? key[star..] : default;
        while (rest.IndexOf((byte)'/') is >= 0 and var slash)
        {
            rest = rest[(slash + 1)..];
            if (rest.StartsWith((byte)'=') || rest.StartsWith("-!"u8))
            {
                // The entity's key contains as many '!' as its pattern.
                var end = rest.Length;
                for (
                    var marks = key[..^rest.Length].Count((byte)'!');
                    marks >= 0 && end >= 0;
                    marks--
                )
                {
                    end = rest[..end].LastIndexOf((byte)'!');
                }

                return end < 0 ? default : rest[(end + 1)..];
            }
        }

        return default;
    }
}
