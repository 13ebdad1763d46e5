using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Diagnostics.Runs;

namespace Waverless.Invocations;

/// <summary>
/// In-memory statistics of this node's finished invocations, by function and time step. An elapsed
/// step is closed lazily: by the next invocation, the next read or <see cref="Tick"/>. Thread-safe.
/// </summary>
internal sealed class RunStatistics
{
    private const int MsPerSecond = 1_000;

    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly ConcurrentDictionary<FunctionAddress, FunctionRuns> _functions = new();
    private readonly FunctionRuns _others = new(default);
    private readonly List<FunctionRuns> _busiest = [];
    private readonly RunTimeSeries _timeSeries = new();
    private readonly Lock _lock = new();
    private long _step;
    private long _stepEnds;

    public RunStatistics(TimeProvider time)
    {
        _time = time;
        _startedAt = NowMs / MsPerSecond;
        BeginStep(NowMs);
    }

    /// <summary>
    /// Callback that measures the CPU and memory usage of the process. Null if usage is not measured.
    /// </summary>
    public Func<ProcessLoad>? Process { get; init; }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Counts an invocation that has ended.</summary>
    public void Ended(in InvocationEnd end)
    {
        if (end.At >= Volatile.Read(ref _stepEnds) && _lock.TryEnter())
        {
            // Other threads do not wait for this lock. Their invocations are counted in either the
            // old or the new time step.
            try
            {
                CloseElapsedStep();
            }
            finally
            {
                _lock.Exit();
            }
        }

        var function = end.Function;
        var runs = function.Runs;
        if (runs is not { IsEvicted: false })
        {
            runs = Of(function.Address);
            function.Runs = runs;
        }

        runs.Tally.Record(
            (long)end.Micros,
            end.Result.Status is not (InvocationStatus.Completed or InvocationStatus.Throttled),
            end.IsCold
        );
    }

    /// <summary>
    /// Closes the current time step if it has elapsed. Call this method regularly, so that an idle
    /// node still reports its CPU and memory usage.
    /// </summary>
    public void Tick()
    {
        lock (_lock)
        {
            CloseElapsedStep();
        }
    }

    /// <summary>Time at which counting started.</summary>
    public DateTimeOffset StartedAt => DateTimeOffset.FromUnixTimeSeconds(_startedAt);

    /// <summary>Returns the statistics of the node for the last minute.</summary>
    public RunWindow Window()
    {
        lock (_lock)
        {
            CloseElapsedStep();
            return WindowOf(_functions.Values.Append(_others));
        }
    }

    /// <summary>
    /// Returns the combined statistics of the given functions for the last minute.
    /// </summary>
    public RunWindow Window(IEnumerable<FunctionAddress> functions)
    {
        lock (_lock)
        {
            CloseElapsedStep();
            return WindowOf(functions.Select(_functions.GetValueOrDefault).OfType<FunctionRuns>());
        }
    }

    /// <summary>Returns the totals of a function since the node started.</summary>
    public RunCounts Total(FunctionAddress function)
    {
        lock (_lock)
        {
            return _functions.TryGetValue(function, out var runs) ? runs.Total() : default;
        }
    }

    /// <summary>
    /// Returns the node's statistics since the given time as a time series. Only the busiest
    /// functions have their own time series, so a function filter finds no data for the others.
    /// </summary>
    public List<RunStep> GetTimeSeries(
        long start,
        bool inLongSteps,
        Func<FunctionAddress, bool>? which = null
    )
    {
        lock (_lock)
        {
            CloseElapsedStep();
            if (which is null)
            {
                return [.. _timeSeries.Since(start, inLongSteps)];
            }

            return
            [
                .. _busiest
                    .Where(runs => which(runs.Function))
                    .SelectMany(runs => runs.TimeSeries!.Since(start, inLongSteps)),
            ];
        }
    }

    /// <summary>Deletes the statistics of a removed app.</summary>
    public void Remove(string app)
    {
        lock (_lock)
        {
            foreach (var runs in _functions.Values.Where(runs => runs.Function.App == app))
            {
                Evict(runs);
            }
        }
    }

    private FunctionRuns Of(FunctionAddress function)
    {
        if (_functions.TryGetValue(function, out var known))
        {
            return known;
        }

        if (_functions.Count >= RunLimits.FunctionsMax)
        {
            return _others;
        }

        return _functions.GetOrAdd(
            function,
            static (address, step) => new FunctionRuns(address) { LastSeen = step },
            _step
        );
    }

    private RunWindow WindowOf(IEnumerable<FunctionRuns> functions)
    {
        var start = _step - RunLimits.WindowSeconds + RunLimits.StepSeconds;
        var sum = new RunSum();
        foreach (var runs in functions)
        {
            runs.AddTo(sum, start);
        }

        var began = Math.Max(start, _startedAt);
        return new RunWindow(sum, Math.Max(1, (NowMs / (double)MsPerSecond) - began));
    }

    private void CloseElapsedStep()
    {
        var nowMs = NowMs;
        if (nowMs / MsPerSecond >= _step && nowMs / MsPerSecond < _step + RunLimits.StepSeconds)
        {
            return;
        }

        var sum = new RunSum();
        foreach (var runs in _functions.Values)
        {
            if (runs.EndStep(_step, out var counts))
            {
                sum.Add(counts);
                Rank(runs);
            }
            else if (runs.LastSeen < _step - RunLimits.LongStepRetentionSeconds)
            {
                Evict(runs);
            }
        }

        if (_others.EndStep(_step, out var others))
        {
            sum.Add(others);
        }

        _timeSeries.Add(new RunStep(_step, sum.ToCounts(), Process?.Invoke() ?? default));
        BeginStep(nowMs);
    }

    private void BeginStep(long nowMs)
    {
        var seconds = nowMs / MsPerSecond;
        _step = seconds - (seconds % RunLimits.StepSeconds);
        var leftMs = ((_step + RunLimits.StepSeconds) * MsPerSecond) - nowMs;
        Volatile.Write(
            ref _stepEnds,
            _time.GetTimestamp() + (leftMs * _time.TimestampFrequency / MsPerSecond)
        );
    }

    /// <summary>
    /// Gives a function its own time series. The number of series is limited. At the limit, the least
    /// busy function loses its series, but only if the new function is at least twice as busy.
    /// </summary>
    private void Rank(FunctionRuns runs)
    {
        if (runs.TimeSeries is not null)
        {
            return;
        }

        if (_busiest.Count == RunLimits.TimeSeriesMax)
        {
            var idlest = _busiest.MinBy(other => other.ActivityScore)!;
            if (runs.ActivityScore < 2 * idlest.ActivityScore)
            {
                return;
            }

            idlest.SetTimeSeries(false);
            _busiest.Remove(idlest);
        }

        runs.SetTimeSeries(true);
        _busiest.Add(runs);
    }

    private void Evict(FunctionRuns runs)
    {
        runs.IsEvicted = true;
        _busiest.Remove(runs);
        _functions.TryRemove(runs.Function, out _);
    }
}
