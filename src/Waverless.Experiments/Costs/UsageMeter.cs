namespace Waverless.Experiments.Costs;

/// <summary>Measures the CPU and memory usage of nodes by sampling it over a period.</summary>
internal sealed class UsageMeter(IUsageSource source, TimeProvider time)
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Waits, then measures CPU and memory usage for the given duration. Returns null if no usage
    /// data is available.
    /// </summary>
    public async Task<UsageSum?> MeasureAsync(TimeSpan wait, TimeSpan length, CancellationToken ct)
    {
        await Task.Delay(wait, time, ct);
        var (began, seen) = (time.GetTimestamp(), 0.0);
        if (await source.ReadAsync(ct) is not { } first)
        {
            return null;
        }

        var (last, gigabyteSeconds) = (first, 0.0);
        while (time.GetElapsedTime(began) is var passed && passed < length)
        {
            var left = length - passed;
            await Task.Delay(left < SampleInterval ? left : SampleInterval, time, ct);
            if (await source.ReadAsync(ct) is not { } now)
            {
                return null;
            }

            var at = time.GetElapsedTime(began).TotalSeconds;
            gigabyteSeconds += (last.MemoryBytes + now.MemoryBytes) / 2e9 * (at - seen);
            (last, seen) = (now, at);
        }

        // There is no second sample if reading the first one took the whole period, for example
        // because a node is overloaded.
        return seen > 0 ? new UsageSum(last.CpuSeconds - first.CpuSeconds, gigabyteSeconds) : null;
    }
}
