using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>Keys that change together with a source key, such as the entries of an index.</summary>
/// <remarks>
/// A derived key is placed and erased like its source. It triggers a function only if the function's key
/// pattern begins with <see cref="Prefix"/>. The syntax is part of the disk format.
/// </remarks>
internal static class DerivedKeys
{
    /// <summary>Prefix of all derived keys.</summary>
    public const string Prefix = "~index/";

    /// <summary>Returns whether a key begins with <see cref="Prefix"/>.</summary>
    public static bool Contains(ReadOnlySpan<byte> key) => key.StartsWith("~index/"u8);

    /// <summary>
    /// Returns whether a key is derived from a source. Such a key ends with <c>!</c> and
    /// the source key.
    /// </summary>
    public static bool HasSource(ReadOnlySpan<byte> key, ReadOnlySpan<byte> source) =>
        TenantKeys.PrefixLength(source) is var prefix
        && key.StartsWith(source[..prefix])
        && Contains(key[prefix..])
        && key.EndsWith(source[prefix..])
        && key[..^(source.Length - prefix)].EndsWith((byte)'!');

    /// <summary>
    /// Returns whether the key is derived and the pattern does not begin with
    /// <see cref="Prefix"/>.
    /// </summary>
    public static bool AreHiddenFrom(KeyPattern pattern, ReadOnlySpan<byte> key) =>
        Contains(key) && !Contains(pattern.LiteralPrefix);

    /// <summary>
    /// Returns whether a key exists once in each partition: the state, the build progress or a guard of
    /// the derived keys in that partition.
    /// </summary>
    public static bool IsPerPartition(ReadOnlySpan<byte> key) =>
        Contains(key)
        && (
            key.EndsWith("/.ready"u8)
            || key.EndsWith("/.build"u8)
            || key.TrimEnd("0123456789"u8).EndsWith("/.unique/"u8)
        )
        && key.Contains((byte)'*')
        && SourceOf(key).IsEmpty;

    /// <summary>Returns whether a key only serializes the writers of a range of derived keys.</summary>
    public static bool IsGuard(ReadOnlySpan<byte> key) =>
        TenantKeys.Local(key) is var local
        && Contains(local)
        && local.TrimEnd("0123456789"u8).EndsWith("/.unique/"u8)
        && SourceOf(local).IsEmpty;

    /// <summary>Returns the source of a derived key. Empty for other keys.</summary>
    /// <remarks>
    /// The key is <c>~index/PATTERN/NAME/</c>, followed by the values and the source key. Each value
    /// is <c>-!</c>, or begins with <c>=</c> and ends with its only <c>!</c>.
    /// </remarks>
    public static ReadOnlySpan<byte> SourceOf(ReadOnlySpan<byte> key)
    {
        var rest =
            Contains(key) && key.IndexOf((byte)'*') is > 0 and var star ? key[star..] : default;
        while (rest.IndexOf((byte)'/') is >= 0 and var slash)
        {
            rest = rest[(slash + 1)..];
            if (rest.StartsWith((byte)'=') || rest.StartsWith("-!"u8))
            {
                // The source key contains as many '!' as its pattern.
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
