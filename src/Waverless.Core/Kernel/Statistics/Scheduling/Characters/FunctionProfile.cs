namespace Waverless.Scheduling.Characters;

/// <summary>
/// The statistics of a function or of a whole app. Recording is thread-safe and takes no lock.
/// Everything else may only be used by the thread that runs
/// <see cref="FunctionStatisticsTable.Fold"/>.
/// </summary>
/// <param name="hash">The hash of the function's address or of the app.</param>
/// <param name="app">The hash of the app.</param>
internal sealed class FunctionProfile(ulong hash, ulong app)
{
    /// <summary>
    /// Maximum number of edges per function. An edge means that the function triggers another
    /// function. Further edges are ignored.
    /// </summary>
    public const int EdgesMax = 16;

    /// <summary>
    /// Number of <see cref="Measure"/> values, not counting <see cref="Measure.Edge"/>.
    /// </summary>
    public const int MeasureCount = (int)Measure.Edge;

    private readonly Series[] _series = NewSeries();
    private Edge[] _edges = [];
    private FunctionStatisticsSnapshot _current = FunctionStatisticsSnapshot.Empty;

    public ulong Hash => hash;

    public ulong App => app;

    /// <summary>
    /// Whether this profile was removed from the <see cref="FunctionStatisticsTable"/>. Values recorded
    /// after the removal are lost.
    /// </summary>
    public bool IsRemoved { get; set; }

    /// <summary>Timestamp of the last recorded or received value.</summary>
    public long LastSeen { get; set; }

    /// <summary>Number of runs on this node. It can overflow.</summary>
    public uint LocalRuns { get; set; }

    /// <summary>
    /// The current statistics for schedulers. The object is replaced as a whole, so readers see
    /// consistent values.
    /// </summary>
    public FunctionStatisticsSnapshot Current
    {
        get => Volatile.Read(ref _current);
        set => Volatile.Write(ref _current, value);
    }

    public ReadOnlySpan<Edge> Edges => Volatile.Read(ref _edges);

    public Series this[Measure measure] => _series[(int)measure];

    public void Record(Measure measure, long value) => _series[(int)measure].Record(value);

    /// <summary>Records that this function has triggered another one.</summary>
    public void RecordTrigger(ulong target, ulong targetApp, long afterMicros) =>
        GetOrAddEdge(target, targetApp)?.Delay.Record(afterMicros);

    /// <summary>Records that this function has called another one.</summary>
    public void RecordCall(ulong target, ulong targetApp, long afterMicros)
    {
        if (GetOrAddEdge(target, targetApp) is { } edge)
        {
            edge.IsCall = true;
            edge.Delay.Record(afterMicros);
        }
    }

    /// <summary>
    /// Gets or creates the statistics for the edge from this function to <paramref name="target"/>.
    /// An edge means that one function triggers another. Returns null if the function already has
    /// <see cref="EdgesMax"/> other edges.
    /// </summary>
    public Edge? GetOrAddEdge(ulong target, ulong targetApp)
    {
        while (true)
        {
            var edges = Volatile.Read(ref _edges);
            foreach (var edge in edges)
            {
                if (edge.Target == target)
                {
                    return edge;
                }
            }

            if (edges.Length == EdgesMax)
            {
                return null;
            }

            Interlocked.CompareExchange(ref _edges, [.. edges, new Edge(target, targetApp)], edges);
        }
    }

    private static Series[] NewSeries()
    {
        var series = new Series[MeasureCount];
        for (var i = 0; i < series.Length; i++)
        {
            series[i] = new Series();
        }

        return series;
    }
}
