using System.Runtime.CompilerServices;

namespace Waverless.History;

/// <summary>
/// Searches the invocation history for one page of entries. Use a new instance for each search.
/// </summary>
internal sealed class PageSearch(HistoryFilter filter) : IHistorySearch
{
    /// <summary>
    /// Maximum difference in microseconds between the end times of two records that are stored out
    /// of order. Records get out of order if a thread is delayed before it stores its record.
    /// </summary>
    private const long DisorderMicros = 1_000_000;

    private readonly HistoryPageBuilder _found = new(filter.Limit);
    private readonly HistoryMatch _match = new(filter);

    private long OldestMicros => Math.Max(_found.OldestMicros, filter.SinceMicros);

    public HistoryPage Take() => _found.Take();

    public bool MayBeIn(HistoryRange range) =>
        range.NewestMicros >= OldestMicros && range.OldestMicros <= filter.After.EndedMicros;

    // Compiled with full optimization at the first call. Tiered compilation would optimize the
    // method too late, because even the first search calls it for all records.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public bool Visit(ReadOnlySpan<byte> record)
    {
        var head = new HistoryRecordHeader(record);
        if (!head.IsKnown)
        {
            return true;
        }

        var oldest = OldestMicros;
        if (head.EndedMicros < oldest)
        {
            return head.EndedMicros >= oldest - DisorderMicros;
        }

        if (_match.Covers(record))
        {
            _found.Add(head.EndedMicros, head.Id, record);
        }

        return true;
    }
}
