using System.Buffers.Binary;
using System.Text;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Kind of a system record of a set. The values are part of the disk format.</summary>
internal enum SetRecord : byte
{
    /// <summary>The <see cref="SetHeader"/>, under the set's anchor.</summary>
    Header = (byte)'h',

    /// <summary>A <see cref="SetMember"/>.</summary>
    Member = (byte)'m',

    /// <summary>A <see cref="SetMember"/> of a set across partitions, under its anchor and key.</summary>
    DistantMember = (byte)'d',

    /// <summary>An empty record that exists while the event of a key's removal waits.</summary>
    Removal = (byte)'r',
}

/// <summary>Creates the keys of the records of sets: prefix, hash of the set, kind and data key.</summary>
internal static class SetRecords
{
    /// <remarks>
    /// The prefix is inside a range that repartitioning copies. A further range would change the stored
    /// position of a copy, which nodes of earlier releases must be able to continue.
    /// </remarks>
    public static ReadOnlySpan<byte> Prefix => "workflow-set/"u8;

    public static KvKey KeyOf(KeySet set, SetRecord kind, KvKey key)
    {
        Span<byte> hash = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(hash, FrozenHash.Of(set.Text));
        return new KvKey((byte[])[.. Prefix, .. hash, (byte)kind, .. key.Span]);
    }

    /// <summary>Returns the key of the member record of a data key, or of a prefix of data keys.</summary>
    public static KvKey MemberKeyOf(KeySet set, KvKey anchor, KvKey key)
    {
        if (!set.IsAcross)
        {
            return KeyOf(set, SetRecord.Member, key);
        }

        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, anchor.Span.Length);
        return new KvKey((byte[])[.. MembersOf(set).Span, .. length, .. anchor.Span, .. key.Span]);
    }

    /// <summary>Returns the prefix of all member records of a declaration.</summary>
    public static KvKey MembersOf(KeySet set) =>
        KeyOf(set, set.IsAcross ? SetRecord.DistantMember : SetRecord.Member, default);

    /// <summary>Returns a record for a store with other revisions. The next write compares the set.</summary>
    public static KvEntry WithoutRevision(KvEntry record) =>
        KindOf(record.Key) switch
        {
            SetRecord.Member
            or SetRecord.DistantMember when SetMember.Decode(record.Value.Span) is { } member =>
                record with
                {
                    Value = (member with { Revision = 1 }).Encode(),
                },
            SetRecord.Header when SetHeader.SetOf(record.Value.Span) is { } set => record with
            {
                Value = (SetHeader.Decode(record.Value.Span) with { Stamp = 0 }).Encode(set),
            },
            _ => record,
        };

    /// <summary>Returns the key revision of an imported change. 0 stands for its new position.</summary>
    /// <remarks>
    /// That position says nothing about a key of another partition. Such a change counts as newer than the
    /// imported members, and as older than the imported keys.
    /// </remarks>
    public static ulong ImportedRevisionOf(EventRecord change) =>
        SetChanges.Decode(change.Payload).Target.Keys.IsAcross ? 2u : 0;

    /// <summary>Returns the key that a record describes.</summary>
    public static KvKey DataKeyOf(KvKey record) => Split(record).Key;

    /// <summary>Returns the key in whose partition a record is stored.</summary>
    public static KvKey HomeKeyOf(KvKey record) => Split(record).Home;

    private static SetRecord KindOf(KvKey record) =>
        (SetRecord)record.Span[Prefix.Length + sizeof(ulong)];

    private static (KvKey Home, KvKey Key) Split(KvKey record)
    {
        var rest = record.Utf8[(Prefix.Length + sizeof(ulong) + 1)..];
        if (KindOf(record) != SetRecord.DistantMember)
        {
            return (new(rest), new(rest));
        }

        var end = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(rest.Span);
        return (new(rest[sizeof(int)..end]), new(rest[end..]));
    }
}

/// <summary>The state of a set that has at least one key.</summary>
/// <param name="Members">Number of member records, including the record of the count key.</param>
/// <param name="Count">Value of the count key. -1 if the key is absent or not valid.</param>
/// <param name="IsComplete">Whether the functions have been started for the present keys.</param>
/// <param name="Stamp">Identifies the node and catalog that last compared the members with the data.</param>
/// <param name="CheckMs">
/// Earliest time at which expired keys can make the set incomplete. 0 if no member had an expiry time.
/// </param>
internal record struct SetHeader(
    long Members,
    int Count,
    bool IsComplete,
    ulong Stamp,
    long CheckMs
)
{
    private const int FixedBytes = 29;

    /// <summary>Returns the declaration in a header. Null if an earlier release has written it.</summary>
    public static KeySet? SetOf(ReadOnlySpan<byte> bytes) =>
        bytes.Length > FixedBytes
            ? KeySet.Parse(Encoding.UTF8.GetString(bytes[FixedBytes..]))
            : null;

    public static SetHeader Decode(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty
            ? new(0, -1, false, 0, 0)
            : new(
                BinaryPrimitives.ReadInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]),
                bytes[12] != 0,
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[13..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[21..])
            );

    public readonly byte[] Encode(KeySet set)
    {
        var bytes = new byte[FixedBytes + Encoding.UTF8.GetByteCount(set.Text)];
        Encoding.UTF8.GetBytes(set.Text, bytes.AsSpan(FixedBytes));
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Members);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(8), Count);
        bytes[12] = IsComplete ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(13), Stamp);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(21), CheckMs);
        return bytes;
    }
}

/// <summary>A key that existed after the last change that was applied to its set.</summary>
/// <param name="Revision">Revision number of the key's value.</param>
/// <param name="DeadlineMs">Expiry time in Unix milliseconds. 0 if the key does not expire.</param>
internal readonly record struct SetMember(ulong Revision, long DeadlineMs)
{
    public static SetMember? Decode(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty
            ? null
            : new(
                BinaryPrimitives.ReadUInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[8..])
            );

    public bool HasExpired(long timeMs) => DeadlineMs != 0 && DeadlineMs <= timeMs;

    public byte[] Encode()
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Revision);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), DeadlineMs);
        return bytes;
    }
}
