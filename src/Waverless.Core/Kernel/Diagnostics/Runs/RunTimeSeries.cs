namespace Waverless.Diagnostics.Runs;

/// <summary>
/// Time series of invocation counts in two resolutions: short intervals (steps) for the last hour,
/// and long intervals for the last day. Intervals in which no invocation ended are omitted. Not
/// thread-safe.
/// </summary>
internal sealed class RunTimeSeries
{
    private readonly Queue<RunStep> _steps = new();
    private readonly Queue<RunStep> _longSteps = new();
    private RunStep _long;

    public void Add(in RunStep step)
    {
        AddAndTrim(_steps, step, RunLimits.StepRetentionSeconds);
        var start = step.Start - (step.Start % RunLimits.LongStepSeconds);
        if (_long.Start == start)
        {
            _long = _long.With(step);
            return;
        }

        if (_long.Start > 0)
        {
            AddAndTrim(_longSteps, _long, RunLimits.LongStepRetentionSeconds);
        }

        _long = step with { Start = start };
    }

    /// <summary>
    /// Returns the intervals that begin at or after <paramref name="start"/> (Unix seconds).
    /// <paramref name="inLongSteps"/> selects the long intervals instead of the short ones.
    /// </summary>
    public IEnumerable<RunStep> Since(long start, bool inLongSteps) =>
        (inLongSteps ? _longSteps.Append(_long) : _steps).Where(step => step.Start >= start);

    private static void AddAndTrim(Queue<RunStep> steps, in RunStep step, int seconds)
    {
        steps.Enqueue(step);
        while (steps.Peek().Start <= step.Start - seconds)
        {
            steps.Dequeue();
        }
    }
}
