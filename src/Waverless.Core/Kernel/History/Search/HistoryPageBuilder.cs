using Waverless.Kv;

namespace Waverless.History;

/// <summary>
/// Collects the newest entries for one page. The records may arrive slightly out of order. One
/// additional entry is kept to determine whether there is another page. Use a new instance for each
/// search.
/// </summary>
internal sealed class HistoryPageBuilder(int limit)
{
    private readonly List<(long EndedMicros, HistoryId Id, byte[] Record)> _found = [];

    /// <summary>
    /// Cutoff time in Unix microseconds. Invocations that ended earlier are too old for the page.
    /// </summary>
    public long OldestMicros { get; private set; } = long.MinValue;

    public void Add(long endedMicros, in HistoryId id, ReadOnlySpan<byte> record)
    {
        _found.Add((endedMicros, id, record.ToArray()));
        if (_found.Count > 2 * limit || (_found.Count > limit && OldestMicros == long.MinValue))
        {
            SortAndTrim();
        }
    }

    public HistoryPage Build()
    {
        SortAndTrim();
        var entries = _found.Take(limit).Select(item => HistoryCodec.Decode(item.Record));
        return new HistoryPage([.. entries.OfType<HistoryEntry>()], _found.Count <= limit);
    }

    private void SortAndTrim()
    {
        _found.Sort(
            static (one, other) =>
                other.EndedMicros.CompareTo(one.EndedMicros) is not 0 and var order
                    ? order
                    : string.CompareOrdinal(other.Id.ToString(), one.Id.ToString())
        );
        if (_found.Count > limit)
        {
            _found.RemoveRange(limit + 1, _found.Count - limit - 1);
            OldestMicros = _found[^1].EndedMicros;
        }
    }
}
