using System.Text;
using Waverless.Events;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>
/// Reads event records of a partition that are not in memory, for example after a restart.
/// </summary>
internal sealed class EventReader(IKeyspaceView keyspace, PartitionKeys keys)
{
    /// <summary>Returns records of one function in the order in which they run.</summary>
    public List<StoredEvent> Read(EventQuery query, EventPosition after, int limit)
    {
        var found = new List<StoredEvent>();
        long bytesLeft = Math.Max(1, query.BytesMax);
        var function = Encoding.UTF8.GetBytes(query.Function);
        foreach (var lane in Lanes(query.State))
        {
            if (
                bytesLeft <= 0
                || found.Count >= limit
                || !lane.Function.AsSpan().SequenceEqual(function)
            )
            {
                continue;
            }

            ReadLane(found, query.State, lane, after, limit, ref bytesLeft);
        }

        return found;
    }

    /// <summary>Returns the names of the functions that have events in the given state.</summary>
    public List<string> Functions(EventState state)
    {
        var names = new List<string>();
        var probe = new List<StoredEvent>();
        foreach (var lane in Lanes(state))
        {
            var name = Encoding.UTF8.GetString(lane.Function);
            if (names.Contains(name))
            {
                continue;
            }

            probe.Clear();
            long bytesLeft = 1;
            ReadLane(probe, state, lane, default, 1, ref bytesLeft);
            if (probe.Count > 0)
            {
                names.Add(name);
            }
        }

        return names;
    }

    /// <summary>
    /// Returns the key ranges of all events in a state, with one range per function and priority.
    /// Each range starts at the function's cursor, so that readers skip the tombstones of completed
    /// events.
    /// </summary>
    public List<(byte[] From, byte[] To)> Ranges(EventState state)
    {
        var ranges = new List<(byte[] From, byte[] To)>();
        foreach (var lane in Lanes(state))
        {
            ranges.Add(RangeOf(state, lane));
        }

        return ranges;
    }

    /// <summary>
    /// Returns the lanes for events in the given state. A lane contains the events of one function
    /// that have the same priority.
    /// </summary>
    private List<Lane> Lanes(EventState state)
    {
        Span<byte> from = stackalloc byte[PartitionKeys.PrefixBytes + 1];
        Span<byte> to = stackalloc byte[PartitionKeys.PrefixBytes + 1];
        keys.Prefix(from, KeySpace.Functions)[0] = (byte)state;
        keys.Prefix(to, KeySpace.Functions)[0] = (byte)(state + 1);
        var lanes = new List<Lane>();
        using var cursor = keyspace.OpenCursor(from, to);
        while (cursor.MoveNext())
        {
            var entry = cursor.Key[PartitionKeys.PrefixBytes..];
            lanes.Add(
                new Lane(
                    entry[FunctionRegistry.HeadBytes..].ToArray(),
                    entry[1],
                    PartitionKeys.ReadPosition(cursor.Value)
                )
            );
        }

        return lanes;
    }

    private void ReadLane(
        List<StoredEvent> found,
        EventState state,
        Lane lane,
        EventPosition after,
        int limit,
        ref long bytesLeft
    )
    {
        var prefixBytes = PartitionKeys.EventPrefixBytes(lane.Function);
        var (from, to) = RangeOf(state, lane);
        if (after != default)
        {
            // Appending a zero byte to a key gives the next possible key.
            var next = new byte[to.Length];
            keys.Event(next, state, lane.Function, after);
            from = next.AsSpan().SequenceCompareTo(from) > 0 ? next : from;
        }

        if (from.AsSpan().SequenceCompareTo(to) >= 0)
        {
            return;
        }

        using var cursor = keyspace.OpenCursor(from, to);
        while (bytesLeft > 0 && found.Count < limit && cursor.MoveNext())
        {
            var position = PartitionKeys.ReadPosition(cursor.Key[prefixBytes..]);
            found.Add(
                state == EventState.Outbox
                    ? OutboxRecord.Read(position, cursor.Value)
                    : new StoredEvent(position, cursor.Value.ToArray())
            );
            bytesLeft -= found[^1].Record.Length;
        }
    }

    private (byte[] From, byte[] To) RangeOf(EventState state, Lane lane)
    {
        var from = new byte[PartitionKeys.EventBytes(lane.Function)];
        var to = new byte[from.Length + 1];
        keys.Event(from, state, lane.Function, lane.Cursor);
        LastOf(lane, state).CopyTo(keys.EventPrefix(to, state, lane.Function));
        return (from, to);
    }

    /// <summary>
    /// Returns the highest possible position in a lane. The position of a ready event includes a
    /// priority, so for ready events the result uses the lane's priority.
    /// </summary>
    private static byte[] LastOf(Lane lane, EventState state)
    {
        var last = new byte[PartitionKeys.PositionBytes];
        last.AsSpan().Fill(byte.MaxValue);
        if (state == EventState.Ready)
        {
            last.AsSpan(0, sizeof(long)).Clear();
            last[sizeof(long)] = lane.Priority;
        }

        return last;
    }

    private readonly record struct Lane(byte[] Function, byte Priority, EventPosition Cursor);
}
