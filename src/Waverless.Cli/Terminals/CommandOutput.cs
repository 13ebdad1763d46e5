using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Spectre.Console;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Terminals;

/// <summary>
/// Prints the results of a command: JSON if requested, otherwise text and tables. Colours are used
/// only on a terminal. Results go to standard output, and everything else goes to standard error.
/// </summary>
internal sealed class CommandOutput(Terminal terminal, bool isJson)
{
    private static readonly JsonWriterOptions Indented = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Indented = true,
    };

    private static readonly JsonWriterOptions OneLine = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly IAnsiConsole? _rich = terminal.HasColours ? RichTerminal.Open(terminal) : null;

    /// <summary>
    /// Whether JSON was requested. Standard output must then contain nothing else.
    /// </summary>
    public bool IsJson => isJson;

    /// <summary>
    /// The console for drawing. Null if there is no terminal or colours are disabled.
    /// </summary>
    public IAnsiConsole? Screen => isJson ? null : _rich;

    /// <summary>Prints a response as JSON or as a table.</summary>
    public void PrintResponse<T>(NodeResponse<T> response, Func<T, TextTable> table)
    {
        if (isJson)
        {
            Json(response.Json);
        }
        else
        {
            Table(table(response.Value));
            NoteUnresponsive(response);
        }
    }

    /// <summary>Prints a result that is not a response of a node as JSON or as a table.</summary>
    public void PrintResponse(JsonElement json, Func<TextTable> table) =>
        PrintResponse(new NodeResponse<JsonElement>(json, json), _ => table());

    /// <summary>Prints a response as JSON or as a line of text.</summary>
    public void PrintResponse<T>(NodeResponse<T> response, params Phrase[] line)
    {
        if (isJson)
        {
            Json(response.Json);
        }
        else
        {
            Line(line);
            NoteUnresponsive(response);
        }
    }

    /// <summary>Prints a note for each node whose data can be missing in a response.</summary>
    public void NoteUnresponsive<T>(NodeResponse<T> response)
    {
        foreach (var node in (response.Value as IMergedResponse)?.Silent ?? [])
        {
            Note(
                response.Value is InvocationList or TraceInfo
                    ? $"Node {node} did not respond, or cannot read a history file. Entries can be missing."
                    : $"Node {node} did not respond. Data that no other node has taken over can be missing."
            );
        }
    }

    public void Table(TextTable table)
    {
        if (table.Rows.Count == 0)
        {
            Note(table.EmptyText);
        }
        else if (_rich is null)
        {
            PlainTable.Write(terminal.Out, table);
        }
        else
        {
            RichTerminal.Write(_rich, table);
        }
    }

    /// <summary>Prints a line without wrapping it.</summary>
    public void Line(params Phrase[] phrases) =>
        terminal.Out.WriteLine(
            string.Concat(
                phrases.Select(phrase => _rich is null ? phrase.EscapedText : phrase.Coloured)
            )
        );

    /// <summary>Prints named values, one per line. Null values are omitted.</summary>
    public void Members(params (string Name, object? Value)[] members)
    {
        var present = Array.FindAll(members, member => member.Value is not null);
        var width = present.Select(member => member.Name.Length).DefaultIfEmpty().Max();
        foreach (var (name, value) in present)
        {
            var text = value switch
            {
                DateTimeOffset time => Units.Time(time),
                Timestamp time => Units.Time(time),
                string[] list => string.Join(", ", list),
                byte[] bytes => Convert.ToBase64String(bytes),
                UserData data => JsonElement.Parse(data.Bytes.Span).ToString(),
                _ => Convert.ToString(value, CultureInfo.InvariantCulture),
            };
            Line(new($"{name}:".PadRight(width + 2), Tone.Quiet), text);
        }
    }

    /// <summary>Prints the stack trace of a failure under a heading, if there is one.</summary>
    public void StackTrace(string? trace, string heading = "stack trace")
    {
        if (trace is not null)
        {
            Line(new Phrase(heading + ":", Tone.Quiet));
            Text(trace.ReplaceLineEndings("\n").TrimEnd());
        }
    }

    /// <summary>
    /// Copies content to the output. A terminal receives text with escaped control characters and a
    /// final line break. A file or another program receives the unchanged bytes.
    /// </summary>
    public async Task CopyAsync(HttpContent content, CancellationToken ct)
    {
        await terminal.Out.FlushAsync(ct);
        var output = terminal.OpenOutput();
        // Read the content as a stream. HttpContent.CopyToAsync would report a lost connection as an
        // error of the output file.
        await using var input = await content.ReadAsStreamAsync(ct);
        if (terminal.IsInteractive)
        {
            await ShowAsync(input, output, ct);
        }
        else
        {
            await input.CopyToAsync(output, ct);
        }

        await output.FlushAsync(ct);
    }

    private static async Task ShowAsync(Stream input, Stream output, CancellationToken ct)
    {
        using var reader = new StreamReader(input, Encoding.UTF8, false);
        await using var writer = new StreamWriter(output, new UTF8Encoding(false), -1, true);
        var text = new char[4_096];
        while (await reader.ReadAsync(text, ct) is var count and > 0)
        {
            await writer.WriteAsync(VisibleText.Lines(new string(text, 0, count)));
            await writer.FlushAsync(ct);
        }

        await writer.WriteAsync('\n');
    }

    /// <summary>Prints text that may contain line breaks.</summary>
    public void Text(string text) => terminal.Out.WriteLine(VisibleText.Lines(text));

    /// <summary>Prints a message that is not part of the result to standard error.</summary>
    public void Note(string text)
    {
        if (!isJson)
        {
            terminal.Error.WriteLine(VisibleText.Lines(text));
        }
    }

    /// <summary>Prints a JSON object with indentation.</summary>
    public void Json(JsonElement json) => Json(json, Indented);

    /// <summary>Prints a JSON object on a single line.</summary>
    public void JsonLine(JsonElement json) => Json(json, OneLine);

    /// <summary>Prints a JSON object that the caller writes.</summary>
    public void Json(Action<Utf8JsonWriter> members) =>
        terminal.Out.WriteLine(Write(members, Indented));

    public void Fail(ToolException failure)
    {
        if (isJson)
        {
            terminal.Error.WriteLine(
                Write(
                    json =>
                    {
                        json.WriteString("code", failure.Code);
                        json.WriteString("detail", failure.Message);
                        json.WriteNumber("exit", (int)failure.Exit);
                    },
                    OneLine
                )
            );
            return;
        }

        terminal.Error.WriteLine(VisibleText.Lines($"error: {failure.Message}"));
        if (failure.Hint is { } hint)
        {
            terminal.Error.WriteLine(VisibleText.Lines(hint));
        }
    }

    private static string Write(Action<Utf8JsonWriter> members, JsonWriterOptions options)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, options))
        {
            json.WriteStartObject();
            members(json);
            json.WriteEndObject();
        }

        return TextOf(bytes);
    }

    private void Json(JsonElement json, JsonWriterOptions options)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes, options))
        {
            json.WriteTo(writer);
        }

        terminal.Out.WriteLine(TextOf(bytes));
    }

    private static string TextOf(MemoryStream json) =>
        VisibleText.Json(Encoding.UTF8.GetString(json.ToArray()));
}

/// <summary>
/// Writes a table for pipes and files, with one line per row and complete values. Empty cells
/// contain a dash, so that scripts can split the lines into columns.
/// </summary>
internal static class PlainTable
{
    private const string Gap = "  ";

    public static void Write(TextWriter output, TextTable table)
    {
        var rows = table
            .Rows.Select(row => row.Select(cell => OrDash(cell.EscapedText)).ToArray())
            .ToList();
        rows.Insert(0, [.. table.Headings.Select(heading => heading.ToUpperInvariant())]);
        var widths = Enumerable
            .Range(0, table.Headings.Count)
            .Select(column => rows.Max(row => row[column].Length))
            .ToArray();
        foreach (var row in rows)
        {
            var cells = row.Select(
                (cell, column) =>
                    table.IsNumber(column)
                        ? cell.PadLeft(widths[column])
                        : cell.PadRight(widths[column])
            );
            output.WriteLine(string.Join(Gap, cells).TrimEnd());
        }
    }

    private static string OrDash(string text) => text.Length == 0 ? "-" : text;
}
