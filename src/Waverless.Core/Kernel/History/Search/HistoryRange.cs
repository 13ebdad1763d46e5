using Waverless.Kv;

namespace Waverless.History;

/// <summary>
/// The lowest and highest end time and id in a group of history records. Not thread-safe while
/// records are being added.
/// </summary>
internal sealed class HistoryRange
{
    public HistoryRange() { }

    /// <summary>Creates a copy of a range.</summary>
    public HistoryRange(HistoryRange? other)
    {
        if (other is not null)
        {
            (OldestMicros, NewestMicros) = (other.OldestMicros, other.NewestMicros);
            (First, Last) = (other.First, other.Last);
        }
    }

    /// <summary>Earliest end time in Unix microseconds.</summary>
    public long OldestMicros { get; set; } = long.MaxValue;

    /// <summary>Latest end time in Unix microseconds.</summary>
    public long NewestMicros { get; set; } = long.MinValue;

    /// <summary>
    /// Lowest id. An id consists of the node's start time and the invocation's sequence number.
    /// </summary>
    public (long Boot, ulong Number) First { get; set; } = (long.MaxValue, ulong.MaxValue);

    public (long Boot, ulong Number) Last { get; set; } = (long.MinValue, 0);

    public void Add(ReadOnlySpan<byte> record)
    {
        var head = new HistoryRecordHeader(record);
        if (!head.IsSupported)
        {
            return;
        }

        var ended = head.EndedMicros;
        var id = (head.Id.Boot, head.Id.Number);
        OldestMicros = Math.Min(OldestMicros, ended);
        NewestMicros = Math.Max(NewestMicros, ended);
        First = id.CompareTo(First) < 0 ? id : First;
        Last = id.CompareTo(Last) > 0 ? id : Last;
    }

    public bool MayHave(in HistoryId id) =>
        (id.Boot, id.Number).CompareTo(First) >= 0 && (id.Boot, id.Number).CompareTo(Last) <= 0;
}
