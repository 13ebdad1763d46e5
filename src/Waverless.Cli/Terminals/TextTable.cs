namespace Waverless.Cli.Terminals;

/// <summary>The content of a table.</summary>
/// <param name="columns">
/// Headings of the columns. A heading that begins with <c>&gt;</c> marks a column of numbers, which
/// is aligned to the right.
/// </param>
internal sealed class TextTable(params string[] columns)
{
    private readonly List<Phrase[]> _rows = [];

    public IReadOnlyList<string> Headings { get; } =
    [.. columns.Select(column => column.TrimStart('>'))];

    public IReadOnlyList<Phrase[]> Rows => _rows;

    /// <summary>Text to print if the table has no rows.</summary>
    public string EmptyText { get; init; } = "No items.";

    public bool IsNumber(int column) => columns[column].StartsWith('>');

    public void Add(params Phrase[] cells)
    {
        if (cells.Length != columns.Length)
        {
            throw new ArgumentException($"Got {cells.Length} cells for {columns.Length} columns.");
        }

        _rows.Add(cells);
    }
}
