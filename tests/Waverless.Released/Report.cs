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
    private readonly ConcurrentQueue<(string Release, string Step, TimeSpan Time)> _times = new();
    private int _passed;

    public void Print(string text) =>
        Console.WriteLine($"[{_clock.Elapsed.TotalSeconds, 4:0} s] {text}");

    /// <summary>Runs a step, and adds its duration to the table of times.</summary>
    public async Task TimeAsync(string release, string step, Func<Task> run)
    {
        var start = _clock.Elapsed;
        try
        {
            await run();
        }
        finally
        {
            _times.Enqueue((release, step, _clock.Elapsed - start));
        }
    }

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

        if (!_times.IsEmpty)
        {
            PrintTimes();
        }

        Console.WriteLine(string.Concat(_failures.Select(name => $"\nfailed {name}")));
        Console.WriteLine($"{_passed} passed, {_failures.Count} failed");
        return _failures.IsEmpty ? 0 : 1;
    }

    private void PrintTimes()
    {
        var releases = _times.Select(time => time.Release).Distinct().ToList();
        Console.WriteLine($"\n{Row("wall seconds", releases)}");
        foreach (var step in _times.GroupBy(time => time.Step))
        {
            var seconds = step.ToLookup(time => time.Release, time => time.Time.TotalSeconds);
            Console.WriteLine(Row(step.Key, releases.Select(name => $"{seconds[name].Sum():#}")));
        }

        Console.WriteLine($"{_clock.Elapsed.TotalMinutes:0.0} minutes in all. The steps overlap.");

        static string Row(string name, IEnumerable<string> cells) =>
            name.PadRight(30) + string.Concat(cells.Select(cell => cell.PadLeft(9)));
    }
}
