using System.Collections.Immutable;

namespace Waverless.Kv.Transfer;

/// <summary>Kind of a mark. The values are part of the disk format.</summary>
internal enum RelocationMark : byte
{
    /// <summary>The record has changed since the repartitioning began, and must be copied again.</summary>
    Changed = (byte)'c',

    /// <summary>The record is a copy. The value identifies the original.</summary>
    Incoming = (byte)'i',

    /// <summary>The record leaves the partition. The value lists its copies.</summary>
    Outgoing = (byte)'o',

    /// <summary>The record stays, but needs other records elsewhere. The value lists them.</summary>
    Referenced = (byte)'r',

    /// <summary>The record summarizes the derived keys of its partition.</summary>
    Summary = (byte)'s',
}

/// <summary>
/// Keys of the system records that mark other records during a repartitioning. A key consists of
/// <see cref="Prefix"/>, the kind of the mark, and the area and key of the marked record.
/// </summary>
internal static class RelocationMarks
{
    /// <summary>Start of the prefix of each new kind of records that moves.</summary>
    public const string PlacedPrefix = "placed-";

    /// <summary>Prefix of all records that exist only during a repartitioning.</summary>
    public static ReadOnlySpan<byte> Prefix => "move/"u8;

    /// <summary>Prefixes of the system records that can move. Part of the disk format.</summary>
    /// <remarks>
    /// A log must have the same effect wherever it is applied, so plugins cannot extend the list. A copy
    /// stores its position in this order.
    /// </remarks>
    public static ImmutableArray<KvKey> Movable { get; } =
    ["alarm/", "blob/", "timer/", "workflow", PlacedPrefix];

    public static bool CanMove(KeyArea area, ReadOnlySpan<byte> key)
    {
        if (area == KeyArea.Data)
        {
            return true;
        }

        foreach (var prefix in Movable)
        {
            if (key.StartsWith(prefix.Span))
            {
                return true;
            }
        }

        return false;
    }

    public static byte[] KeyOf(RelocationMark mark, KeyArea area, ReadOnlySpan<byte> key) =>
        [.. Prefix, (byte)mark, (byte)area, .. key];

    /// <summary>Returns the value of the marks of a record's copies.</summary>
    public static byte[] OriginOf(int partition, KeyArea area, KvKey key) =>
        [(byte)partition, .. area == KeyArea.System ? key.Span : default];

    public static bool Is(RelocationMark mark, ReadOnlySpan<byte> key) =>
        key.StartsWith(Prefix) && key[Prefix.Length..].StartsWith((byte)mark);

    public static KvRange All(RelocationMark mark) =>
        KvRange.Prefix(new KvKey((byte[])[.. Prefix, (byte)mark]));

    /// <summary>Returns the record to which a mark belongs.</summary>
    public static (KeyArea Area, KvKey Key) RecordOf(KvKey mark) =>
        ((KeyArea)mark.Span[Prefix.Length + 1], new KvKey(mark.Utf8[(Prefix.Length + 2)..]));
}
