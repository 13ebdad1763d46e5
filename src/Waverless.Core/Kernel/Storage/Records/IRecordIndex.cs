using System.Buffers.Binary;
using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Derives system records from other system records, in the commit that changes those.</summary>
/// <remarks>
/// Only the built-in engines call this seam, under the partition's sequencer. An entry is deleted with its
/// source, but stays visible while the source is expired or hidden. A reader must therefore read the source.
/// </remarks>
internal interface IRecordIndex : IPlugin
{
    /// <summary>The prefixes of the source records.</summary>
    KvKey[] Sources { get; }

    KvKey EntryPrefix { get; }

    /// <summary>Length of the prefix that the entries of one list share. Lists are read backwards.</summary>
    int ListBytes { get; }

    /// <summary>The key of the <see cref="IndexMark"/>, outside <see cref="EntryPrefix"/>.</summary>
    KvKey MarkKey { get; }

    /// <summary>Returns the entries of a source. Must not throw, or depend on any other state.</summary>
    KvEntry[] EntriesOf(KvEntry source);
}

/// <summary>The record that shows whether an index is complete. Part of the disk format.</summary>
/// <remarks>
/// From the first source on, each commit rewrites the mark. An older mark shows that a node without the index
/// has made a commit. The value is the first revision after that gap, or <see cref="Complete"/>.
/// </remarks>
internal static class IndexMark
{
    public const ulong Complete = 0;

    /// <summary>The end of the key of each mark.</summary>
    public static ReadOnlySpan<byte> KeySuffix => "/mark"u8;

    public static byte[] Encode(ulong since)
    {
        var value = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(value, since);
        return value;
    }

    /// <summary>Returns null for a value that the engine has not written.</summary>
    public static ulong? Decode(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(ulong) ? BinaryPrimitives.ReadUInt64LittleEndian(value) : null;

    /// <summary>Returns the value to put when the sources before a revision have their entries.</summary>
    /// <remarks>Any other value only makes the engine create or renew the mark.</remarks>
    public static byte[] BuiltBefore(ulong since) => [.. Encode(since), 1];
}
