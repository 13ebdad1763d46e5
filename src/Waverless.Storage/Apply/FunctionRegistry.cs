using Waverless.Events;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Records which functions have ever had events in a partition. After a restart, the engine uses the
/// stored entries to find pending events without scanning tombstones. Not thread-safe.
/// </summary>
/// <remarks>
/// A function has one entry per priority for its ready events, and one entry for each other event
/// state. An entry for ready events holds a cursor at which reads start. A cursor only moves forward.
/// </remarks>
internal sealed class FunctionRegistry
{
    /// <summary>Number of bytes that precede the function's name in an entry's key.</summary>
    public const int HeadBytes = 2;

    private readonly Dictionary<byte[], EventPosition> _cursors = new(SpanKeyComparer.Instance);
    private readonly Dictionary<byte[], EventPosition>.AlternateLookup<ReadOnlySpan<byte>> _bySpan;

    /// <summary>Creates an empty registry.</summary>
    public FunctionRegistry() => _bySpan = _cursors.GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>Loads the registry of a partition.</summary>
    public static FunctionRegistry Load(IKeyspace keyspace, PartitionKeys keys)
    {
        var registry = new FunctionRegistry();
        using var cursor = KeyspaceScan.Open(keyspace, keys, KeySpace.Functions);
        while (cursor.MoveNext())
        {
            var entry = cursor.Key[PartitionKeys.PrefixBytes..].ToArray();
            registry._cursors[entry] = PartitionKeys.ReadPosition(cursor.Value);
        }

        return registry;
    }

    /// <summary>
    /// Adds an entry for a function and an event state. Does nothing if the entry exists.
    /// </summary>
    public void Add(
        RecordBatch batch,
        PartitionKeys keys,
        EventState state,
        ReadOnlySpan<byte> function,
        EventPosition position
    )
    {
        Span<byte> entry = stackalloc byte[HeadBytes + PartitionKeys.FunctionBytesMax];
        entry = Entry(entry, state, function, position.Priority);
        if (!_bySpan.ContainsKey(entry))
        {
            Write(batch, keys, entry, state == EventState.Ready ? position : default);
        }
    }

    /// <summary>
    /// Advances the cursor at which reads of a function's ready events start. A function has one
    /// cursor per priority, and <paramref name="position"/> determines which cursor moves.
    /// </summary>
    public void MoveCursor(
        RecordBatch batch,
        PartitionKeys keys,
        ReadOnlySpan<byte> function,
        EventPosition position
    )
    {
        position = PartitionKeys.Canonical(EventState.Ready, position);
        Span<byte> entry = stackalloc byte[HeadBytes + PartitionKeys.FunctionBytesMax];
        entry = Entry(entry, EventState.Ready, function, position.Priority);
        if (!_bySpan.TryGetValue(entry, out var cursor) || IsAfter(position, cursor))
        {
            Write(batch, keys, entry, position);
        }
    }

    private static bool IsAfter(EventPosition a, EventPosition b) =>
        a.Revision > b.Revision || (a.Revision == b.Revision && a.Ordinal > b.Ordinal);

    private static Span<byte> Entry(
        Span<byte> to,
        EventState state,
        ReadOnlySpan<byte> function,
        byte priority
    )
    {
        to[0] = (byte)state;
        to[1] = state == EventState.Ready ? priority : (byte)0;
        function.CopyTo(to[HeadBytes..]);
        return to[..(HeadBytes + function.Length)];
    }

    private void Write(
        RecordBatch batch,
        PartitionKeys keys,
        ReadOnlySpan<byte> entry,
        EventPosition position
    )
    {
        _bySpan[entry] = position;
        var key = batch.Put(
            PartitionKeys.PrefixBytes + entry.Length,
            PartitionKeys.PositionBytes,
            out var value
        );
        entry.CopyTo(keys.Prefix(key, KeySpace.Functions));
        PartitionKeys.WritePosition(value, position);
    }
}
