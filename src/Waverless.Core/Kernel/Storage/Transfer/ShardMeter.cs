namespace Waverless.Kv.Transfer;

/// <summary>
/// Measures the time that this node's functions spend on each shard, and counts the events that the
/// node sends between shards. Thread-safe, except for <see cref="Take"/>.
/// </summary>
internal sealed class ShardMeter(TimeProvider time)
{
    /// <summary>Time between two calls of <see cref="Take"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Added to each run for the work outside the function, such as HTTP and routing.</summary>
    private const int OverheadMicros = 20;

    private readonly Counters[] _shards = new Counters[Shards.Count];
    private readonly Lock _gate = new();
    private Dictionary<(int, int), double> _messages = [];
    private long _taken = time.GetTimestamp();

    /// <summary>Records the start of a run.</summary>
    public void Began(PartitionId home) =>
        Interlocked.Increment(ref _shards[Shards.Of(home)].Running);

    /// <summary>Records the end of a run that began at the given timestamp.</summary>
    public void Ended(PartitionId home, long began, double micros)
    {
        ref var shard = ref _shards[Shards.Of(home)];
        Interlocked.Decrement(ref shard.Running);
        if (began <= Volatile.Read(ref _taken))
        {
            // Take has already counted the whole intervals of a long run.
            Interlocked.Decrement(ref shard.Carried);
            micros = Math.Min(micros, Interval.TotalMicroseconds);
        }

        Interlocked.Add(ref shard.Micros, (long)micros + OverheadMicros);
    }

    /// <summary>Records events that one partition has delivered to another.</summary>
    public void Sent(PartitionId source, PartitionId target, int count)
    {
        var (one, other) = (Shards.Of(source), Shards.Of(target));
        if (one == other)
        {
            return;
        }

        var pair = (Math.Min(one, other), Math.Max(one, other));
        lock (_gate)
        {
            _messages[pair] = _messages.GetValueOrDefault(pair) + count;
        }
    }

    /// <summary>Returns the load since the previous call.</summary>
    public ShardLoads Take()
    {
        var now = time.GetTimestamp();
        var elapsed = time.GetElapsedTime(Interlocked.Exchange(ref _taken, now), now);
        var seconds = Math.Max(elapsed.TotalSeconds, 1);
        var loads = new ShardLoads();
        for (var i = 0; i < _shards.Length; i++)
        {
            ref var shard = ref _shards[i];
            var running = Volatile.Read(ref shard.Running);
            var throughout = Math.Max(0, Interlocked.Exchange(ref shard.Carried, running));
            loads.Load[i] =
                (Interlocked.Exchange(ref shard.Micros, 0) / 1e6 / seconds) + throughout;
            loads.IsFixed[i] = throughout > 0;
        }

        Dictionary<(int, int), double> messages;
        lock (_gate)
        {
            (messages, _messages) = (_messages, []);
        }

        foreach (var ((one, other), count) in messages)
        {
            loads.AddLink(one, other, count / seconds);
        }

        return loads;
    }

    private struct Counters
    {
        public long Micros;
        public int Running;

        // Runs that began before the current interval and have not ended.
        public int Carried;
    }
}

/// <summary>The load of all shards during one interval.</summary>
internal sealed class ShardLoads
{
    /// <summary>Average number of functions that were running or waiting, by shard.</summary>
    public double[] Load { get; } = new double[Shards.Count];

    /// <summary>Events per second from and to all other shards, by shard.</summary>
    public double[] Messages { get; } = new double[Shards.Count];

    /// <summary>Whether a move would interrupt a long function or load much data, by shard.</summary>
    public bool[] IsFixed { get; } = new bool[Shards.Count];

    /// <summary>Events per second between two shards. The lower shard comes first.</summary>
    public Dictionary<(int One, int Other), double> Links { get; } = [];

    public void AddLink(int one, int other, double rate)
    {
        Links.Add((one, other), rate);
        Messages[one] += rate;
        Messages[other] += rate;
    }
}
