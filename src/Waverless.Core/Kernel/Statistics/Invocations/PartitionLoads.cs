namespace Waverless.Invocations;

/// <summary>
/// Counts the invocations of an app on this node by partition, for the last 30 to 60 seconds. Updates are
/// not synchronized, because a few lost counts do not matter.
/// </summary>
internal sealed class PartitionLoads(TimeProvider time)
{
    private const int StepSeconds = 30;

    private readonly long _stepTicks = time.TimestampFrequency * StepSeconds;
    private readonly long _began = time.GetTimestamp();
    private Step? _current;
    private Step? _previous;

    public void Record(int partition, int partitions, long now, long ticks)
    {
        var step = _current;
        if (step is null || now - step.Since >= _stepTicks || partition >= step.Counts.Length)
        {
            _previous = step;
            step = new(StartOf(now), new (long, long)[Math.Max(partitions, partition + 1)]);
            _current = step;
        }

        ref var count = ref step.Counts[partition];
        count.Runs++;
        count.Ticks += ticks;
    }

    /// <summary>Returns the invocations per second, and the mean number that were running.</summary>
    public (double Rate, double Running) Read(int partition)
    {
        var now = time.GetTimestamp();
        var since = Math.Max(_began, StartOf(now) - _stepTicks);
        long runs = 0;
        long ticks = 0;
        foreach (var step in (Step?[])[_previous, _current])
        {
            if (step?.Since >= since && partition < step.Counts.Length)
            {
                runs += step.Counts[partition].Runs;
                ticks += step.Counts[partition].Ticks;
            }
        }

        double span = Math.Max(time.TimestampFrequency, now - since);
        return (runs / span * time.TimestampFrequency, ticks / span);
    }

    private long StartOf(long now) => now - ((now - _began) % _stepTicks);

    private sealed record Step(long Since, (long Runs, long Ticks)[] Counts);
}
