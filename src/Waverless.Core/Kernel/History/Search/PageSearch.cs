using System.Runtime.CompilerServices;

namespace Waverless.History;

/// <summary>
/// Searches the invocation history for one page of entries. Use a new instance for each search.
/// </summary>
internal sealed class PageSearch(HistoryFilter filter) : IHistorySearch
{
    /// <summary>
    /// Tolerance in microseconds for records that are not stored in order of their end times. A
    /// delayed thread can store its record after newer ones.
    /// </summary>
    private const long DisorderMicros = 1_000_000;

    private readonly HistoryPageBuilder _found = new(filter.Limit);
    private readonly HistoryMatch _match = new(filter);

    private long OldestMicros => Math.Max(_found.OldestMicros, filter.SinceMicros);

    public HistoryPage ToPage() => _found.Build();

    public bool MayBeIn(HistoryRange range) =>
        range.NewestMicros >= OldestMicros && range.OldestMicros <= filter.After.EndedMicros;

    // Optimize this method immediately, because even the first search calls it for every record.
    // Tiered compilation would optimize it too late.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public bool Visit(ReadOnlySpan<byte> record)
    {
        var head = new HistoryRecordHeader(record);
        if (!head.IsSupported)
        {
            return true;
        }

        var oldest = OldestMicros;
        if (head.EndedMicros < oldest)
        {
            return head.EndedMicros >= oldest - DisorderMicros;
        }

        if (_match.Matches(record))
        {
            _found.Add(head.EndedMicros, head.Id, record);
        }

        return true;
    }
}
