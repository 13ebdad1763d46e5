using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>Sorts the lines whose items are <see cref="WorkItem.IsOrdered"/> by their commits.</summary>
internal sealed class ImportOrder : IDisposable
{
    private const int GroupLinesMax = 4_096;

    private readonly Dictionary<PartitionId, int> _partitions = [];
    private readonly SortedFile<(
        int Partition,
        ulong Revision,
        int Ordinal,
        long Offset,
        long Number
    )> _lines = new();

    public void Dispose() => _lines.Dispose();

    public void Add(ImportLine line, WorkItem item)
    {
        var (partition, (revision, ordinal)) = (item.Target.Partition, item.Order);
        _partitions.TryAdd(partition, _partitions.Count);
        _lines.Add((_partitions[partition], revision, ordinal, line.Offset, line.Number));
    }

    /// <summary>Returns the lines of each exported commit, records before events.</summary>
    public IEnumerable<List<(bool IsEvent, long Offset, long Number)>> ReadCommits()
    {
        var (lines, commit) = (new List<(bool, long, long)>(), (0, 0UL));
        foreach (var (partition, revision, ordinal, offset, number) in _lines.Read())
        {
            if (
                lines.Count == GroupLinesMax
                || (lines.Count > 0 && commit != (partition, revision))
            )
            {
                yield return lines;
                lines = [];
            }

            commit = (partition, revision);
            lines.Add((ordinal >= 0, offset, number));
        }

        if (lines.Count > 0)
        {
            yield return lines;
        }
    }
}
