using System.Collections.Concurrent;
using System.Diagnostics;

namespace Waverless.Released;

/// <summary>A failure whose message needs no stack trace.</summary>
internal sealed class CheckException(string message) : Exception(message);

/// <summary>Prints and counts the results. Thread-safe.</summary>
internal sealed class Report
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<string> _failures = new();
    private int _passed;

    public void Print(string text) =>
        Console.WriteLine($"[{_clock.Elapsed.TotalSeconds, 4:0} s] {text}");

    public void Pass(int count) => Interlocked.Add(ref _passed, count);

    public void Fail(string name, string detail)
    {
        _failures.Enqueue(name);
        Print($"FAILED {name}\n{detail}".ReplaceLineEndings("\n    "));
    }

    /// <summary>Prints the totals and returns the exit code.</summary>
    public int Finish()
    {
        if (_passed == 0 && _failures.IsEmpty)
        {
            Fail(".ci/released", "No test passed. Check the filters.");
        }

        Console.WriteLine(string.Concat(_failures.Select(name => $"\nfailed {name}")));
        Console.WriteLine($"{_passed} passed, {_failures.Count} failed");
        return _failures.IsEmpty ? 0 : 1;
    }
}
