using System.Text;

namespace Waverless.Kv;

/// <summary>The prefix under which a tenant's keys are stored. Part of the disk format.</summary>
/// <remarks>
/// A tenant is an opaque label, in the normal form of partition keys, that keeps work and stored keys
/// apart. The prefix has this meaning only in an app with tenants.
/// </remarks>
internal static class TenantKeys
{
    public const string Prefix = "~tenant/";

    public static byte[] PrefixOf(string tenant) => Stored(tenant, []);

    /// <summary>Returns a key with the prefix of a tenant.</summary>
    public static byte[] Stored(string tenant, ReadOnlySpan<byte> key)
    {
        var end = Prefix.Length + tenant.Length;
        var stored = new byte[end + 1 + key.Length];
        Encoding.ASCII.GetBytes(Prefix, stored);
        Encoding.ASCII.GetBytes(tenant, stored.AsSpan(Prefix.Length));
        stored[end] = (byte)'/';
        key.CopyTo(stored.AsSpan(end + 1));
        return stored;
    }

    /// <summary>Returns the length of the prefix with its tenant. 0 if a stored key has none.</summary>
    public static int PrefixLength(ReadOnlySpan<byte> stored) =>
        stored.StartsWith("~tenant/"u8)
        && stored[Prefix.Length..].IndexOf((byte)'/') is > 0 and var end
            ? Prefix.Length + end + 1
            : 0;

    /// <summary>Returns a stored key as its tenant names it.</summary>
    public static ReadOnlySpan<byte> Local(ReadOnlySpan<byte> stored) =>
        stored[PrefixLength(stored)..];

    /// <summary>Removes the prefix of one tenant from a stored key, also after <c>@app/</c>.</summary>
    public static ReadOnlyMemory<byte> Local(ReadOnlyMemory<byte> stored, string? tenant)
    {
        var key = stored.Span;
        var start = key.StartsWith((byte)'@') ? key.IndexOf((byte)'/') + 1 : 0;
        var end = start + PrefixLength(key[start..]);
        return end == start || !Ascii.Equals(key[(start + Prefix.Length)..(end - 1)], tenant)
                ? stored
            : start == 0 ? stored[end..]
            : (byte[])[.. key[..start], .. key[end..]];
    }
}
