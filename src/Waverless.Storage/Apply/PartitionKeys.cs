using System.Buffers.Binary;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Storage.Apply;

/// <summary>
/// Builds the record keys of one partition. A key consists of the partition number (4 bytes), the
/// <see cref="KeySpace"/> (1 byte), and the fields by which the records are ordered. Numbers in keys
/// are big-endian, so that byte order equals numeric order.
/// </summary>
/// <param name="number">
/// Number of the partition on this node, not the partition number within the app.
/// </param>
internal readonly struct PartitionKeys(uint number)
{
    /// <summary>Length in bytes of the partition number and key space.</summary>
    public const int PrefixBytes = 5;

    /// <summary>Length in bytes of an encoded event position.</summary>
    public const int PositionBytes = 21;

    /// <summary>
    /// Maximum length of a function name in bytes. Keys store this length in a single byte.
    /// </summary>
    public const int FunctionBytesMax = 255;

    /// <summary>Number of the partition on this node.</summary>
    public uint Number { get; } = number;

    /// <summary>Writes the prefix for a key space and returns the rest of the key.</summary>
    public Span<byte> Prefix(Span<byte> key, KeySpace space)
    {
        BinaryPrimitives.WriteUInt32BigEndian(key, Number);
        key[4] = (byte)space;
        return key[PrefixBytes..];
    }

    /// <summary>Returns the key space that holds the keys of an area.</summary>
    public static KeySpace SpaceOf(KeyArea area) =>
        area == KeyArea.Data ? KeySpace.Values : KeySpace.Records;

    /// <summary>Writes the key of a value.</summary>
    public void Value(Span<byte> to, KeyArea area, ReadOnlySpan<byte> key) =>
        key.CopyTo(Prefix(to, SpaceOf(area)));

    /// <summary>Returns the length in bytes of a deadline entry's key.</summary>
    public static int DeadlineBytes(ReadOnlySpan<byte> key) =>
        PrefixBytes + sizeof(long) + 1 + key.Length;

    /// <summary>
    /// Writes the key of a deadline entry. Entries are ordered by time, then area, then key.
    /// </summary>
    public void Deadline(Span<byte> to, long deadlineMs, KeyArea area, ReadOnlySpan<byte> key)
    {
        var rest = Prefix(to, KeySpace.Deadlines);
        BinaryPrimitives.WriteUInt64BigEndian(rest, (ulong)deadlineMs);
        rest[sizeof(long)] = (byte)area;
        key.CopyTo(rest[(sizeof(long) + 1)..]);
    }

    /// <summary>Writes the key of a change log record.</summary>
    public void ChangeLog(Span<byte> to, ulong revision) =>
        BinaryPrimitives.WriteUInt64BigEndian(Prefix(to, KeySpace.ChangeLog), revision);

    /// <summary>
    /// Writes the key of a command record. Each of a client's recent command ids has one record.
    /// </summary>
    public void Command(Span<byte> to, ulong client, byte slot)
    {
        var rest = Prefix(to, KeySpace.Commands);
        BinaryPrimitives.WriteUInt64BigEndian(rest, client);
        rest[8] = slot;
    }

    /// <summary>Returns the length in bytes of the key that <see cref="Function"/> writes.</summary>
    public static int FunctionBytes(ReadOnlySpan<byte> function) =>
        PrefixBytes + 1 + function.Length;

    /// <summary>
    /// Writes the key of an entry in the function registry. The entry shows that a function has had
    /// events in the given state.
    /// </summary>
    public void Function(Span<byte> to, EventState state, ReadOnlySpan<byte> function)
    {
        var rest = Prefix(to, KeySpace.Functions);
        rest[0] = (byte)state;
        function.CopyTo(rest[1..]);
    }

    /// <summary>
    /// Returns the length in bytes of the prefix that <see cref="EventPrefix"/> writes.
    /// </summary>
    public static int EventPrefixBytes(ReadOnlySpan<byte> function) =>
        PrefixBytes + 2 + function.Length;

    /// <summary>Returns the length in bytes of an event's key.</summary>
    public static int EventBytes(ReadOnlySpan<byte> function) =>
        EventPrefixBytes(function) + PositionBytes;

    /// <summary>
    /// Writes the key prefix shared by all events with the given function and state. Returns the rest
    /// of the buffer.
    /// </summary>
    public Span<byte> EventPrefix(Span<byte> to, EventState state, ReadOnlySpan<byte> function)
    {
        var rest = Prefix(to, KeySpace.Events);
        rest[0] = (byte)state;
        rest[1] = (byte)function.Length;
        function.CopyTo(rest[2..]);
        return rest[(2 + function.Length)..];
    }

    /// <summary>Writes the key of an event.</summary>
    public void Event(
        Span<byte> to,
        EventState state,
        ReadOnlySpan<byte> function,
        EventPosition position
    ) => WritePosition(EventPrefix(to, state, function), Canonical(state, position));

    /// <summary>Writes an event position so that byte order equals execution order.</summary>
    public static void WritePosition(Span<byte> to, EventPosition position)
    {
        BinaryPrimitives.WriteUInt64BigEndian(to, (ulong)position.DueMs);
        to[8] = position.Priority;
        BinaryPrimitives.WriteUInt64BigEndian(to[9..], position.Revision);
        BinaryPrimitives.WriteInt32BigEndian(to[17..], position.Ordinal);
    }

    /// <summary>Reads a position written by <see cref="WritePosition"/>.</summary>
    public static EventPosition ReadPosition(ReadOnlySpan<byte> from) =>
        new(
            (long)BinaryPrimitives.ReadUInt64BigEndian(from),
            from[8],
            BinaryPrimitives.ReadUInt64BigEndian(from[9..]),
            BinaryPrimitives.ReadInt32BigEndian(from[17..])
        );

    /// <summary>
    /// Returns the position under which an event is stored. The due time is set to 0 unless the state
    /// is <c>Due</c> or <c>Delayed</c>. For the state <c>Outbox</c>, the priority is also set to 0,
    /// so that outbox events are sorted in order of creation.
    /// </summary>
    public static EventPosition Canonical(EventState state, EventPosition position) =>
        StorageRules.PositionIn(state, position);
}
