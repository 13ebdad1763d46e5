namespace Waverless.Wasm.Instances;

/// <summary>The lines of standard error that the error of a failed invocation contains.</summary>
/// <remarks>
/// Go, .NET and JavaScript print the reason before the stack, and Python prints it last. A reason that comes
/// after other output is recognized by its first words.
/// </remarks>
internal sealed class ErrorExcerpt
{
    /// <summary>Number of lines that are kept from the start, and from the end.</summary>
    internal const int LinesMax = 5;

    /// <summary>Maximum length of a kept line.</summary>
    internal const int LineCharsMax = 512;

    private static readonly string[] Reasons =
    [
        "panic: ",
        "fatal error: ",
        "thread '",
        "Unhandled exception",
        "Uncaught ",
        "Error: ",
        "TypeError: ",
    ];

    private readonly List<(long Number, string Text)> _first = [];
    private readonly Queue<(long Number, string Text)> _last = [];
    private long _count;
    private long _reason;

    internal void Add(string text)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return;
        }

        var line = (++_count, text.Length <= LineCharsMax ? text : $"{text[..LineCharsMax]}...");
        if (_count > LinesMax && IsReason(text))
        {
            _reason = _count;
            _first.RemoveRange(LinesMax, _first.Count - LinesMax);
        }

        // Rust prints the message of a panic on the line after its location.
        if (_count <= LinesMax || _count <= _reason + 1)
        {
            _first.Add(line);
        }

        _last.Enqueue(line);
        if (_last.Count > LinesMax)
        {
            _last.Dequeue();
        }
    }

    /// <summary>Returns the lines, with three dots for each gap. Null if there are none.</summary>
    internal string? Format()
    {
        var lines = _first.Union(_last).OrderBy(line => line.Number).ToList();
        var texts = lines.Select(
            (line, index) =>
                index > 0 && lines[index - 1].Number + 1 < line.Number
                    ? $"...\n{line.Text}"
                    : line.Text
        );
        return _count == 0 ? null : string.Join('\n', texts).Trim();
    }

    internal void Clear()
    {
        _first.Clear();
        _last.Clear();
        _count = _reason = 0;
    }

    private static bool IsReason(string text) =>
        Array.Exists(Reasons, start => text.StartsWith(start, StringComparison.OrdinalIgnoreCase));
}
