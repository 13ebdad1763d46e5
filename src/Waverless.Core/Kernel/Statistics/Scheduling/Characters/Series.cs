namespace Waverless.Scheduling.Characters;

/// <summary>The recorded values of one metric, both for this node and for the whole cluster.</summary>
internal sealed class Series
{
    /// <summary>
    /// Recorded values decay only while their total weight exceeds this threshold. A function that
    /// rarely runs therefore keeps its statistics.
    /// </summary>
    private const float DecayThreshold = 16;

    private Tally? _tally;

    /// <summary>Values recorded on all nodes of the cluster. Not thread-safe.</summary>
    public Histogram All { get; } = new();

    /// <summary>Values recorded on this node. Null if there are none.</summary>
    public Tally? Tally => Volatile.Read(ref _tally);

    public void Record(long value) => (Tally ?? Begin()).Record(value);

    /// <summary>Reduces the weight of old values, as long as enough values remain.</summary>
    public void Decay(float factor)
    {
        if (All.Total > DecayThreshold)
        {
            All.Decay(factor);
        }
    }

    private Tally Begin()
    {
        var begun = new Tally();
        return Interlocked.CompareExchange(ref _tally, begun, null) ?? begun;
    }
}
