using System.Buffers.Binary;
using System.Text;
using Waverless.Events;

namespace Waverless.Kv.Transfer;

/// <summary>The system keys under which a snapshot shows its events. These keys are never stored.</summary>
internal static class SnapshotEventKeys
{
    public static ReadOnlySpan<byte> Prefix => "~events/"u8;

    public static EventQuery LaneOf(KvKey key)
    {
        var rest = key.Span[Prefix.Length..];
        return new(Encoding.UTF8.GetString(rest.Slice(2, rest[1])), (EventState)rest[0]);
    }

    /// <summary>Returns the revision and the ordinal of an event, with which its key ends.</summary>
    public static (ulong Revision, int Ordinal) PlaceOf(KvKey key) =>
        (
            BinaryPrimitives.ReadUInt64BigEndian(key.Span[^(sizeof(ulong) + sizeof(int))..]),
            BinaryPrimitives.ReadInt32BigEndian(key.Span[^sizeof(int)..])
        );
}
