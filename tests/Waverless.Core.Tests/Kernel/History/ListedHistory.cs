namespace Waverless.History;

/// <summary>A history in memory that can simulate a slow or full disk.</summary>
internal sealed class ListedHistory : IHistoryStore
{
    private readonly List<byte[]> _records = [];

    /// <summary>Called before records are stored. Returns false to reject them.</summary>
    public Func<bool> Takes { get; set; } = () => true;

    public long Bytes => _records.Sum(record => (long)record.Length);

    public void Open()
    {
        // There are no earlier records.
    }

    public bool Append(IReadOnlyList<byte[]> records)
    {
        if (!Takes())
        {
            return false;
        }

        _records.AddRange(records);
        return true;
    }

    public void Read(IHistorySearch search)
    {
        for (var i = _records.Count - 1; i >= 0 && search.Visit(_records[i]); i--)
        {
            // The search returns false when it needs no more records.
        }
    }

    public void Overwrite(Func<ReadOnlySpan<byte>, byte[]?> replace) { }

    public void Dispose()
    {
        // There are no resources to release.
    }
}
