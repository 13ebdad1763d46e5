using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Balancing;

/// <summary>
/// Collects measurements for the <see cref="LoadPlanner"/>, and limits how often shards move. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// Functions take longer on an overloaded node, so a decision can move too much. Each decision that
/// takes load from a recent receiver therefore halves the number of moves and doubles the next pause.
/// </remarks>
internal sealed class MovePacer
{
    private const int ReversalsMax = 8;
    private const int RestFactor = 4;
    private const int ReducedMovesMin = 2;

    private readonly List<ShardLoads> _samples = [];
    private readonly (TimeSpan End, TimeSpan Length)[] _rests = new (TimeSpan, TimeSpan)[
        Shards.Count
    ];
    private HashSet<uint> _receivers = [];
    private ShardLayout? _layout;
    private TimeSpan _decided;
    private TimeSpan _pause;
    private int _reversals;

    /// <summary>Discards the measurements.</summary>
    public void Restart() => _samples.Clear();

    /// <summary>Adds a measurement, and returns the moves to make.</summary>
    public List<PlannedMove> Add(ShardLayout layout, ShardLoads sample, TimeSpan now)
    {
        var hasSameNodes = _layout?.Nodes.SequenceEqual(layout.Nodes) == true;
        if (!hasSameNodes || now - _decided > _pause + BalanceLimits.BackoffMax)
        {
            (_receivers, _reversals, _pause) = ([], 0, TimeSpan.Zero);
        }

        if (!hasSameNodes || !_layout!.Owners.SequenceEqual(layout.Owners))
        {
            Restart();
        }

        _layout = layout;
        _samples.Add(sample);
        if (_samples.Count > BalanceLimits.Samples)
        {
            _samples.RemoveAt(0);
        }

        if (_samples.Count < BalanceLimits.Samples || now < _decided + _pause)
        {
            return [];
        }

        List<PlannedMove> Plan(int movesMax) =>
            LoadPlanner.Plan(layout, _samples, shard => now < _rests[shard].End, movesMax);

        var moves = Plan(BalanceLimits.MovesMax);
        if (moves.Count == 0)
        {
            return moves;
        }

        (_decided, _pause) = (now, TimeSpan.Zero);
        if (moves.Exists(m => !m.IsForMessages && _receivers.Contains(layout.Nodes[m.From].Node)))
        {
            _pause = Limit(TimeSpan.FromMinutes(1 << _reversals));
            _reversals = Math.Min(_reversals + 1, ReversalsMax);
            var fewer = Plan(Math.Max(ReducedMovesMin, BalanceLimits.MovesMax >> _reversals));
            moves = fewer is [{ IsForMessages: false }, ..] ? fewer : moves;
        }

        foreach (var move in moves)
        {
            var (end, length) = _rests[move.Shard];
            length =
                length > TimeSpan.Zero && now < end + BalanceLimits.BackoffMax
                    ? Limit(RestFactor * length)
                    : BalanceLimits.RestDelay;
            _rests[move.Shard] = (now + length, length);
            _receivers.Add(layout.Nodes[move.To].Node);
        }

        Restart();
        return moves;
    }

    private static TimeSpan Limit(TimeSpan delay) =>
        delay < BalanceLimits.BackoffMax ? delay : BalanceLimits.BackoffMax;
}
