using Waverless.Kv.Transfer;
using Waverless.Scheduling;

namespace Waverless.Cluster.Balancing;

/// <summary>The placement of all shards. Nodes are identified by their index.</summary>
/// <param name="Nodes">The nodes that may own shards.</param>
/// <param name="Owners">The node of each shard.</param>
/// <param name="Allowed">The nodes that may own each shard.</param>
internal sealed record ShardLayout(Straw[] Nodes, int[] Owners, int[][] Allowed);

/// <summary>A move of a shard between two nodes of a <see cref="ShardLayout"/>.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="From">Index of the current node.</param>
/// <param name="To">Index of the next node.</param>
/// <param name="IsForMessages">Whether the move unites linked shards, or makes room for that.</param>
internal readonly record struct PlannedMove(int Shard, int From, int To, bool IsForMessages);

/// <summary>
/// Finds moves that relieve busy nodes, or else moves that unite linked shards: shards that exchange
/// many messages. The result depends only on the arguments.
/// </summary>
internal sealed class LoadPlanner
{
    private readonly ShardLayout _layout;
    private readonly Func<int, bool> _isResting;
    private readonly int _movesMax;
    private readonly int[] _owners;
    private readonly bool[] _isFixed;
    private readonly List<(int One, int Other)> _links;
    private readonly ILookup<int, int> _linked;
    private readonly List<PlannedMove> _moves = [];

    // Loads by shard or node. Element 0 is the median of each shard, which ignores bursts. The other
    // elements are the samples.
    private readonly double[][] _shardLoads;
    private readonly double[][] _nodeLoads;

    private LoadPlanner(
        ShardLayout layout,
        IReadOnlyList<ShardLoads> samples,
        Func<int, bool> isResting,
        int movesMax
    )
    {
        (_layout, _isResting, _movesMax) = (layout, isResting, movesMax);
        _owners = layout.Owners[..Shards.Count];
        _isFixed = new bool[Shards.Count];
        _shardLoads = new double[Shards.Count][];
        _nodeLoads = Array.ConvertAll(layout.Nodes, _ => new double[samples.Count + 1]);
        foreach (var shard in Enumerable.Range(0, Shards.Count))
        {
            var loads = samples.Select(sample => sample.Load[shard]).ToList();
            _shardLoads[shard] = [loads.Order().ElementAt((loads.Count - 1) / 2), .. loads];
            _isFixed[shard] = samples.Any(sample => sample.IsFixed[shard]);
            AddLoad(shard, 1);
        }

        _links =
        [
            .. samples[0]
                .Links.Keys.Where(pair => samples.All(sample => IsLinked(sample, pair)))
                .OrderByDescending(pair => samples.Sum(sample => sample.Links[pair]))
                .ThenBy(pair => pair),
        ];
        _linked = _links
            .Concat(_links.Select(link => (One: link.Other, Other: link.One)))
            .ToLookup(link => link.One, link => link.Other);
    }

    private IEnumerable<int> Nodes => Enumerable.Range(0, _nodeLoads.Length);

    private IEnumerable<int> Samples => Enumerable.Range(1, _nodeLoads[0].Length - 1);

    /// <param name="layout">The current placement.</param>
    /// <param name="samples">Consecutive measurements with that placement. At least one.</param>
    /// <param name="isResting">Returns whether a shard has moved too recently to move again.</param>
    /// <param name="movesMax">Maximum number of moves.</param>
    public static List<PlannedMove> Plan(
        ShardLayout layout,
        IReadOnlyList<ShardLoads> samples,
        Func<int, bool> isResting,
        int movesMax
    )
    {
        var planner = new LoadPlanner(layout, samples, isResting, movesMax);
        foreach (var node in planner.Nodes.OrderByDescending(n => planner.LevelOf(n)).ToList())
        {
            planner.Relieve(node);
        }

        if (planner._moves.Count == 0)
        {
            planner._links.ForEach(link => planner.Unite(link.One, link.Other));
        }

        return planner._moves;
    }

    // If each shard sends to all others, no placement saves messages, and no pair is linked.
    private static bool IsLinked(ShardLoads sample, (int One, int Other) pair) =>
        sample.Links.GetValueOrDefault(pair)
        >= Math.Max(
            BalanceLimits.LinkRateMin,
            BalanceLimits.LinkShareMin
                * Math.Min(sample.Messages[pair.One], sample.Messages[pair.Other])
        );

    private void Relieve(int node)
    {
        if (
            Samples.Any(sample => _nodeLoads[node][sample] < BalanceLimits.BusyLoad)
            || _moves.Exists(move => move.To == node)
        )
        {
            return;
        }

        var peers = PeersOf(node);
        if (Samples.Any(i => LevelOf(node, i) <= BalanceLimits.StartRatio * ShareOf(peers, i)))
        {
            return;
        }

        var (first, before, share) = (_moves.Count, LevelOf(node), ShareOf(peers));
        while (LevelOf(node) > BalanceLimits.StopRatio * share)
        {
            var canSplit =
                _nodeLoads[node][0] >= BalanceLimits.HeavyLoad
                && LevelOf(node) > BalanceLimits.StartRatio * share;
            if (
                !TryGive(node, GroupsOf(node))
                && !(canSplit && TryGive(node, BusyShardsOf(node).Select(s => new List<int> { s })))
            )
            {
                break;
            }
        }

        if (LevelOf(node) > (1 - BalanceLimits.GainMin) * before)
        {
            UndoFrom(first);
        }
    }

    /// <summary>Moves the group that reduces the load of a node most. Returns false if none does.</summary>
    private bool TryGive(int from, IEnumerable<List<int>> groups)
    {
        // A full decision of smaller groups would not reach the minimum gain.
        var loadMin = _nodeLoads[from][0] * BalanceLimits.GainMin / BalanceLimits.MovesMax;
        (List<int>? Group, int To, double Peak) best = (null, 0, double.PositiveInfinity);

        // A move must help in each sample, even if the node has its lowest load.
        var lowest = Samples.Append(0).Min(i => LevelOf(from, i));
        var targets = Nodes.OrderBy(node => LevelOf(node)).ToList();
        foreach (var group in groups.Where(group => LoadOf(group) >= loadMin))
        {
            var load = LoadOf(group);
            foreach (var to in targets)
            {
                var level = LevelOf(to, added: load);
                var peak = Math.Max(level, LevelOf(from, added: -load));
                if (
                    peak < best.Peak
                    && level <= (1 - (2 * BalanceLimits.GainMin)) * lowest
                    && CanMove(group, to)
                    && Samples.All(i =>
                        LevelOf(to, i, LoadOf(group, i)) <= (1 - BalanceLimits.GainMin) * lowest
                    )
                )
                {
                    best = (group, to, peak);
                }
            }
        }

        Move(best.Group ?? [], best.To, isForMessages: false);
        return best.Group is not null;
    }

    private void Unite(int one, int other)
    {
        if (_owners[one] == _owners[other])
        {
            return;
        }

        var (small, large) = (GroupOf(one), GroupOf(other));
        if (LoadOf(small) > LoadOf(large))
        {
            (small, large) = (large, small);
        }

        _ =
            TryJoin(small, _owners[large[0]], [])
            || TryJoin(large, _owners[small[0]], [])
            || TrySwap(small, large)
            || TrySwap(large, small)
            || TryJoinElsewhere([.. small, .. large]);
    }

    private bool TryJoinElsewhere(List<int> both) =>
        Nodes
            .Where(node => !both.Exists(shard => _owners[shard] == node))
            .OrderBy(node => LevelOf(node))
            .Take(1)
            .Any(node => TryJoin(both, node, []));

    /// <summary>Moves a group to its partner, and a group with a similar load the other way.</summary>
    private bool TrySwap(List<int> group, List<int> partner) =>
        CanMove(group, _owners[partner[0]])
        && GroupsOf(_owners[partner[0]])
            .Where(other => !other.Contains(partner[0]) && CanMove(other, _owners[group[0]]))
            .MinBy(other => Math.Abs(LoadOf(other) - LoadOf(group)))
            is { } exchanged
        && TryJoin(group, _owners[partner[0]], exchanged);

    /// <summary>Moves a group to unite shards, unless a node would then be nearly overloaded.</summary>
    private bool TryJoin(List<int> group, int to, List<int> exchanged)
    {
        var (from, first) = (_owners[group[0]], _moves.Count);
        if (!CanMove(group, to) || first + group.Count + exchanged.Count > _movesMax)
        {
            return false;
        }

        var united = CountUnited();
        Move(group, to, isForMessages: true);
        Move(exchanged, from, isForMessages: true);
        if (CountUnited() > united && HasRoom(to) && HasRoom(from))
        {
            return true;
        }

        UndoFrom(first);
        return false;
    }

    private int CountUnited() => _links.Count(link => _owners[link.One] == _owners[link.Other]);

    private bool HasRoom(int node) =>
        _nodeLoads[node][0] <= BalanceLimits.LightLoad
        || LevelOf(node) <= BalanceLimits.LinkRatio * ShareOf(PeersOf(node));

    /// <summary>
    /// Returns a node and the nodes that can take load from it. Busier nodes are left out, so that a
    /// node with one very busy shard does not hide the differences between the others.
    /// </summary>
    private List<int> PeersOf(int node) =>
        [
            .. BusyShardsOf(node)
                .SelectMany(shard => _layout.Allowed[shard])
                .Append(node)
                .Distinct()
                .Where(peer => LevelOf(peer) <= LevelOf(node)),
        ];

    /// <summary>Returns the load per weight that some nodes would have if they were balanced.</summary>
    private double ShareOf(List<int> nodes, int sample = 0) =>
        nodes.Sum(node => _nodeLoads[node][sample]) / nodes.Sum(node => _layout.Nodes[node].Weight);

    /// <summary>Returns the load per weight of a node.</summary>
    private double LevelOf(int node, int sample = 0, double added = 0) =>
        (_nodeLoads[node][sample] + added) / _layout.Nodes[node].Weight;

    private double LoadOf(List<int> group, int sample = 0) =>
        group.Sum(shard => _shardLoads[shard][sample]);

    private IEnumerable<int> BusyShardsOf(int node) =>
        Enumerable.Range(0, Shards.Count).Where(s => _owners[s] == node && _shardLoads[s][0] > 0);

    private IEnumerable<List<int>> GroupsOf(int node)
    {
        var seen = new HashSet<int>();
        foreach (var shard in BusyShardsOf(node).Where(shard => !seen.Contains(shard)))
        {
            var group = GroupOf(shard);
            seen.UnionWith(group);
            yield return group;
        }
    }

    /// <summary>Returns a shard and the shards of its node that are linked to it, also indirectly.</summary>
    private List<int> GroupOf(int shard)
    {
        List<int> group = [shard];
        for (var i = 0; i < group.Count; i++)
        {
            foreach (var next in _linked[group[i]])
            {
                if (_owners[next] == _owners[shard] && !group.Contains(next))
                {
                    group.Add(next);
                }
            }
        }

        return group;
    }

    private bool CanMove(List<int> group, int to) =>
        _moves.Count + group.Count <= _movesMax
        && group.TrueForAll(shard =>
            !_isFixed[shard]
            && !_isResting(shard)
            && _owners[shard] == _layout.Owners[shard]
            && _layout.Allowed[shard].Contains(to)
        );

    private void Move(List<int> group, int to, bool isForMessages)
    {
        foreach (var shard in group)
        {
            _moves.Add(new(shard, _owners[shard], to, isForMessages));
            Place(shard, to);
        }
    }

    private void UndoFrom(int first)
    {
        _moves[first..].ForEach(move => Place(move.Shard, move.From));
        _moves.RemoveRange(first, _moves.Count - first);
    }

    private void Place(int shard, int node)
    {
        AddLoad(shard, -1);
        _owners[shard] = node;
        AddLoad(shard, 1);
    }

    private void AddLoad(int shard, int sign)
    {
        var loads = _nodeLoads[_owners[shard]];
        for (var i = 0; i < loads.Length; i++)
        {
            loads[i] += sign * _shardLoads[shard][i];
        }
    }
}
