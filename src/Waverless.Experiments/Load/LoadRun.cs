using Waverless.Experiments.Costs;

namespace Waverless.Experiments.Load;

/// <summary>Runs a load test and measures the resources that the nodes use.</summary>
/// <param name="target">Target of the calls.</param>
/// <param name="usage">Source of the resource usage. Null if it is not measured.</param>
/// <param name="time">The clock.</param>
internal sealed class LoadRun(ILoadTarget target, IUsageSource? usage, TimeProvider time)
{
    public async Task<LoadOutcome> RunAsync(LoadSettings settings, CancellationToken ct)
    {
        var from = time.GetTimestamp();
        var window = new LoadWindow(from + Ticks(settings.WarmUp), settings.Duration);
        var recorder = new LatencyRecorder(time, window);
        var started = time.GetUtcNow() + settings.WarmUp;
        var cost = usage is null
            ? Task.FromResult<UsageSum?>(null)
            : new UsageMeter(usage, time).MeasureAsync(settings.WarmUp, settings.Duration, ct);
        if (settings.PerSecond is { } perSecond)
        {
            var length = settings.WarmUp + settings.Duration;
            var calls = (long)Math.Ceiling(length.TotalSeconds * perSecond);
            var loop = new OpenLoop(target, recorder, time, new ThreadPace(time));
            await await Task.Factory.StartNew(
                () => loop.Send(from, calls, perSecond, ct),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
        else
        {
            var until = window.From + Ticks(settings.Duration);
            var loop = new ClosedLoop(target, recorder, time) { BeforeCall = settings.BeforeCall };
            await loop.RunAsync(settings.Callers, until, ct);
        }

        ct.ThrowIfCancellationRequested();
        return new LoadOutcome(settings, started, recorder, await cost);
    }

    private long Ticks(TimeSpan span) => (long)(span.TotalSeconds * time.TimestampFrequency);
}
