using System.Text;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Waverless.Cli.Terminals;

/// <summary>Draws tables with colours and borders.</summary>
internal static class RichTerminal
{
    /// <summary>
    /// Extra space between columns, in addition to the space that the table's border adds.
    /// </summary>
    private static readonly Padding Gap = new(0, 0, 1, 0);

    /// <summary>
    /// Minimum length of words that may be wrapped. Shorter words stay whole on any terminal.
    /// </summary>
    private const int WordMin = 40;

    public static IAnsiConsole Open(Terminal terminal) =>
        AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                Ansi = AnsiSupport.Yes,
                ColorSystem = ColorSystemSupport.Standard,
                Interactive = InteractionSupport.No,
                Out = new Screen(terminal),
            }
        );

    /// <summary>
    /// Draws a table that fits the terminal's width if possible. Words are split only if they are
    /// longer than half that width, so that names and ids can be copied. If the table is still too
    /// wide, the terminal wraps its lines.
    /// </summary>
    public static void Write(IAnsiConsole console, TextTable table)
    {
        var screen = console.Profile.Width;
        var drawn = new Table().Border(TableBorder.Simple).BorderStyle(StyleOf(Tone.Quiet));
        var width = 1;
        for (var number = 0; number < table.Headings.Count; number++)
        {
            var column = Column(table, number, Math.Max(WordMin, screen / 2), out var least);
            drawn.AddColumn(column);
            width += least + Gap.GetWidth() + 1;
        }

        foreach (var row in table.Rows)
        {
            drawn.AddRow(
                row.Select(cell => (IRenderable)new Text(cell.EscapedText, StyleOf(cell.Tone)))
            );
        }

        console.Profile.Width = Math.Max(screen, width);
        console.Write(drawn);
        console.Profile.Width = screen;
    }

    private static TableColumn Column(TextTable table, int number, int longestWord, out int least)
    {
        // Keep numbers and their units on one line. Only the heading may wrap.
        var isNumber = table.IsNumber(number);
        var title = table.Headings[number];
        title = isNumber ? title.Replace(' ', '\n') : title;
        var cells = table.Rows.Select(row => row[number].EscapedText).ToList();
        var isWhole = isNumber || !cells.Exists(cell => cell.Contains(' '));
        least = cells
            .SelectMany(cell => isWhole ? [cell] : cell.Split(' '))
            .Concat(title.Split(' ', '\n'))
            .Max(part => part.Length);
        var isLong = least > longestWord;
        least = isLong ? longestWord : least;
        return new TableColumn(new Text(title, StyleOf(Tone.Strong)))
        {
            Alignment = isNumber ? Justify.Right : null,
            Padding = Gap,
            Width = isLong ? longestWord : null,
            NoWrap = isWhole && !isLong,
        };
    }

    public static Style StyleOf(Tone tone) =>
        tone switch
        {
            Tone.Good => new Style(Color.Green),
            Tone.Warning => new Style(Color.Yellow),
            Tone.Bad => new Style(Color.Red),
            Tone.Quiet => new Style(Color.Grey),
            Tone.Strong => new Style(decoration: Decoration.Bold),
            _ => Style.Plain,
        };

    private sealed class Screen(Terminal terminal) : IAnsiConsoleOutput
    {
        public TextWriter Writer => terminal.Out;

        public bool IsTerminal => true;

        public int Width => terminal.Width;

        public int Height => terminal.Height;

        public void SetEncoding(Encoding encoding) { }
    }
}
