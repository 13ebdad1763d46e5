namespace Waverless.Processes.Starting;

/// <summary>
/// Last lines of a process's output, which usually explain why it ended. Thread-safe.
/// </summary>
internal sealed class OutputTail
{
    /// <summary>Maximum number of lines.</summary>
    public const int LinesMax = 10;

    private readonly Queue<string> _lines = new(LinesMax);

    public void Add(string line)
    {
        lock (_lines)
        {
            if (_lines.Count == LinesMax)
            {
                _lines.Dequeue();
            }

            _lines.Enqueue(line);
        }
    }

    /// <summary>The lines, oldest first.</summary>
    public IReadOnlyList<string> All
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>
    /// Formats the last output lines for an error message. Empty if there was no output.
    /// </summary>
    public string Quote()
    {
        lock (_lines)
        {
            return _lines.Count == 0 ? "" : $" Last output: {string.Join(" | ", _lines)}";
        }
    }
}
