namespace Waverless.Cli.Terminals;

/// <summary>The content of a table.</summary>
/// <param name="columns">
/// Headings of the columns. A heading that begins with <c>&gt;</c> marks a column of numbers, which
/// is aligned to the right.
/// </param>
internal sealed class TextTable(params string[] columns)
{
    private List<Phrase[]> _rows = [];
    private readonly List<string> _columns = [.. columns];
    private readonly int _cellCount = columns.Length;

    public IReadOnlyList<string> Headings => [.. _columns.Select(column => column.TrimStart('>'))];

    public IReadOnlyList<Phrase[]> Rows => _rows;

    /// <summary>Text to print if the table has no rows.</summary>
    public string EmptyText { get; init; } = "No items.";

    public bool IsNumber(int column) => _columns[column].StartsWith('>');

    public void Add(params Phrase[] cells) => AddFor(null, cells);

    /// <summary>Adds a row. The first row with a tenant adds the column of tenants.</summary>
    public void AddFor(string? tenant, params Phrase[] cells)
    {
        if (cells.Length != _cellCount)
        {
            throw new ArgumentException($"Got {cells.Length} cells for {_cellCount} columns.");
        }

        if (tenant is not null && _columns.Count == _cellCount)
        {
            _columns.Insert(0, "Tenant");
            _rows = _rows.ConvertAll<Phrase[]>(row => [default, .. row]);
        }

        _rows.Add(_columns.Count == _cellCount ? cells : [tenant, .. cells]);
    }
}
