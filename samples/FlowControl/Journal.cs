using System.Collections.Concurrent;

namespace FlowControl;

/// <summary>Records what the functions have done, for the tour. Thread-safe.</summary>
internal sealed class Journal
{
    private readonly ConcurrentQueue<string> _lines = new();

    public void Add(string line) => _lines.Enqueue(line);

    public int Count(string prefix) =>
        _lines.Count(line => line.StartsWith(prefix, StringComparison.Ordinal));
}
