using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Integrity;

/// <summary>
/// Checks that every event record can be decoded and that it can be found through the function
/// registry.
/// </summary>
/// <remarks>
/// An event never runs if its function has no registry entry, or if the entry's cursor is already
/// past the event.
/// </remarks>
internal sealed class EventIndexCheck(PartitionId id, DefectList defects)
{
    private readonly Dictionary<byte[], EventPosition> _firsts = new(SpanKeyComparer.Instance);

    /// <summary>
    /// Checks an event record and returns the revision number of the commit that wrote it.
    /// </summary>
    public ulong CheckEvent(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        const int Head = 2;
        if (key.Length < Head || key.Length != Head + key[1] + PartitionKeys.PositionBytes)
        {
            AddDefect($"an event's key {Convert.ToHexString(key)} has the wrong length");
            return 0;
        }

        var state = (EventState)key[0];
        var function = key.Slice(Head, key[1]);
        var position = PartitionKeys.ReadPosition(key[(Head + key[1])..]);
        if (!CanDecode(state, position, value))
        {
            AddDefect(
                $"an event of function '{Encoding.UTF8.GetString(function)}' cannot be decoded"
            );
        }

        Span<byte> entry = stackalloc byte[Head + PartitionKeys.FunctionBytesMax];
        entry[0] = key[0];
        entry[1] = state == EventState.Ready ? position.Priority : (byte)0;
        function.CopyTo(entry[Head..]);
        var firsts = _firsts.GetAlternateLookup<ReadOnlySpan<byte>>();
        firsts.TryAdd(entry[..(Head + function.Length)], position);
        return position.Revision;
    }

    /// <summary>
    /// Checks an entry of the function registry. Call this only after <see cref="CheckEvent"/> has been
    /// called for all events.
    /// </summary>
    public void CheckFunction(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> value)
    {
        if (
            value.Length != PartitionKeys.PositionBytes
            || entry.Length < FunctionRegistry.HeadBytes
        )
        {
            AddDefect(
                $"the function registry entry {Convert.ToHexString(entry)} has the wrong length"
            );
            return;
        }

        var firsts = _firsts.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (!firsts.Remove(entry, out _, out var first))
        {
            return;
        }

        var cursor = PartitionKeys.ReadPosition(value);
        if ((EventState)entry[0] == EventState.Ready && IsBefore(first, cursor))
        {
            var function = Encoding.UTF8.GetString(entry[FunctionRegistry.HeadBytes..]);
            AddDefect(
                $"an event of function '{function}' at {first} is before the cursor {cursor}"
            );
        }
    }

    /// <summary>
    /// Reports events whose function has no registry entry. Call this after all records have been
    /// checked.
    /// </summary>
    public void End()
    {
        foreach (var entry in _firsts.Keys)
        {
            var function = Encoding.UTF8.GetString(entry.AsSpan(FunctionRegistry.HeadBytes));
            AddDefect(
                $"function '{function}' has {(EventState)entry[0]} events, but no registry entry"
            );
        }
    }

    private static bool CanDecode(
        EventState state,
        EventPosition position,
        ReadOnlySpan<byte> value
    )
    {
        try
        {
            var record =
                state == EventState.Outbox ? OutboxRecord.Read(position, value).Record.Span : value;
            return Enum.IsDefined(state) && EventRecord.Decode(record) is not null;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    private static bool IsBefore(EventPosition a, EventPosition b) =>
        a.Revision < b.Revision || (a.Revision == b.Revision && a.Ordinal < b.Ordinal);

    private void AddDefect(string what) => defects.Add($"{id}: {what}");
}
