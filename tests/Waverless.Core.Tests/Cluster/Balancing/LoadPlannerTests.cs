using Waverless.Kv.Transfer;
using Waverless.Scheduling;

namespace Waverless.Cluster.Balancing;

/// <summary>Decisions for a model of a cluster whose measurements vary by 20 %.</summary>
public sealed class LoadPlannerTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 8)];

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    [InlineData(43617818)]
    public void A_skewed_load_is_balanced_by_weight_and_then_stays(int seed)
    {
        var model = new Model(
            seed,
            [.. Enumerable.Range(0, 2 + (seed % 4)).Select(i => 1.0 + (i % 2))]
        );
        model.Fill(
            64,
            shard => (0.2 + model.Random.NextDouble()) * (model.Owners[shard] == 0 ? 4 : 1)
        );

        Assert.InRange(model.Run(minutes: 10), 1, 40);
        var peak = model.Peak;
        Assert.InRange(peak, 1, 1.2);

        // Noise can lift a node that is just below the threshold above it. The correction must help.
        if (model.Run(minutes: 15) > 0)
        {
            Assert.InRange(peak, BalanceLimits.StartRatio - 0.05, 1.2);
            Assert.True(model.Peak < peak, $"The peak went from {peak} to {model.Peak}.");
            Assert.Equal(0, model.Run(minutes: 15));
        }
    }

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public void Noise_and_short_bursts_move_nothing(int seed)
    {
        var model = new Model(seed, 1, 1, 1);
        for (var i = 0; i < 10; i++)
        {
            model.Fill(8 * SizeOf(seed), _ => 1);
            Assert.Equal(0, model.Run(minutes: 1));
            model.Load[model.Random.Next(8)] = 500;
            Assert.Equal(0, model.Run(minutes: 0.25));
        }
    }

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public void An_overwhelming_shard_moves_at_most_once(int seed)
    {
        var model = new Model(seed, 1, 1, 1);
        model.Fill(1 + (6 * (SizeOf(seed) - 1)), shard => shard == 0 ? 100 : 1);

        model.Run(minutes: 20);

        Assert.All(model.Moves.CountBy(move => move.Shard), moves => Assert.Equal(1, moves.Value));
        Assert.InRange(model.LoadOf(model.Owners[0]), 100, 106);
    }

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public void Pairs_that_exchange_messages_are_united_and_stay_balanced(int seed)
    {
        var model = new Model(seed, 1, 1, 1);
        model.Fill(6 * SizeOf(seed), _ => 2);
        model.Links.AddRange(
            Enumerable.Range(0, 3 * SizeOf(seed)).Select(i => (2 * i, (2 * i) + 1))
        );

        model.Run(minutes: 15);

        Assert.All(
            model.Links,
            link => Assert.Equal(model.Owners[link.One], model.Owners[link.Other])
        );
        Assert.InRange(model.Peak, 1, 1.15);
        Assert.Equal(0, model.Run(minutes: 10));
    }

    [DeepRunTheory]
    [MemberData(nameof(Seeds))]
    public void Random_loads_and_links_settle_and_the_same_input_gives_the_same_moves(int seed)
    {
        Model Settle()
        {
            var model = new Model(seed, 1, 1, 1, 1);
            model.Fill(32, _ => 0.1 + (8 * Math.Pow(model.Random.NextDouble(), 3)));
            model.Links.AddRange(Enumerable.Range(8, 24).Select(i => (model.Random.Next(i), i)));
            model.Run(minutes: 20);
            return model;
        }

        var settled = Settle();
        Assert.Equal(settled.Moves, Settle().Moves);
        Assert.InRange(settled.Peak, 1, 1.25);
        settled.Run(minutes: 20);
        Assert.All(
            settled.Moves.CountBy(move => move.Shard),
            moves => Assert.InRange(moves.Value, 1, 3)
        );
    }

    [Fact]
    public void Messages_between_all_shards_and_a_light_load_move_nothing()
    {
        var model = new Model(1, 1, 1, 1);
        model.Fill(12, shard => shard % 3 == 0 ? 0.1 : 0.001);
        model.Links.AddRange(
            Enumerable.Range(0, 12).SelectMany(i => Enumerable.Range(0, i), (i, j) => (j, i))
        );

        Assert.Equal(0, model.Run(minutes: 3));
    }

    [Fact]
    public void A_decision_has_limited_moves_and_uses_only_allowed_nodes()
    {
        var model = new Model(1, 1, 1, 1);
        model.Fill(Shards.Count, shard => shard % 3 == 0 ? 1 : 0);
        Array.Fill(model.Allowed, [0, 2]);

        Assert.Equal(BalanceLimits.MovesMax, model.Run(minutes: 0.5));
        Assert.All(model.Moves, move => Assert.Equal(2, move.To));
    }

    [Fact]
    public void Large_shards_stay()
    {
        var model = new Model(1, 1, 1) { Bytes = BalanceLimits.ShardBytesMax + 1 };
        model.Fill(8, shard => shard % 2);

        Assert.Equal(0, model.Run(minutes: 2));
    }

    [Fact]
    public void A_report_contains_only_the_strongest_links()
    {
        var loads = new ShardLoads();
        Enumerable.Range(1, 255).ToList().ForEach(shard => loads.AddLink(0, shard, shard));

        var links = LoadReports.Sum([LoadReports.Encode(loads, _ => 0)]).Links;

        Assert.Equal(256 - BalanceLimits.LinksMax, links.Values.Min());
    }

    [Fact]
    public void Moves_become_rare_if_the_busier_node_always_appears_overloaded()
    {
        var model = new Model(1, 1, 1) { Slowdown = 5 };
        model.Fill(33, _ => 1);

        model.Run(minutes: 70);

        Assert.InRange(model.Run(minutes: 60), 0, 2);
        Assert.InRange(model.Peak, 1, 1.25);
    }

    /// <summary>Returns 1 to 8, and another value for each of the <see cref="Seeds"/>.</summary>
    private static int SizeOf(int seed) => 1 + ((seed + 7) % 8);

    private sealed class Model(int seed, params double[] weights)
    {
        private readonly MovePacer _pacer = new();
        private readonly Straw[] _nodes =
        [
            .. weights.Select((weight, i) => new Straw((uint)i + 1, weight)),
        ];
        private TimeSpan _now;

        public Random Random { get; } = new(seed);

        public int[] Owners { get; } =
        [.. Enumerable.Range(0, Shards.Count).Select(i => i % weights.Length)];

        public int[][] Allowed { get; } =
        [.. Enumerable.Repeat(Enumerable.Range(0, weights.Length).ToArray(), Shards.Count)];

        public double[] Load { get; } = new double[Shards.Count];

        public List<(int One, int Other)> Links { get; } = [];

        public List<PlannedMove> Moves { get; } = [];

        public long Bytes { get; init; }

        /// <summary>Factor by which functions take longer on the busiest node.</summary>
        public double Slowdown { get; init; } = 1;

        /// <summary>The highest load of a node, as a multiple of its share.</summary>
        public double Peak =>
            _nodes.Select((node, i) => LoadOf(i) / node.Weight).Max()
            * _nodes.Sum(node => node.Weight)
            / Load.Sum();

        public double LoadOf(int node) => Load.Where((_, shard) => Owners[shard] == node).Sum();

        public void Fill(int shards, Func<int, double> load) =>
            Enumerable.Range(0, shards).Select(load).ToArray().CopyTo(Load, 0);

        /// <summary>Returns the number of moves.</summary>
        public int Run(double minutes)
        {
            var before = Moves.Count;
            for (
                var end = _now + TimeSpan.FromMinutes(minutes);
                _now < end;
                _now += ShardMeter.Interval
            )
            {
                var loads = new ShardLoads();
                var busiest = Enumerable.Range(0, _nodes.Length).MaxBy(LoadOf);
                for (var shard = 0; shard < Shards.Count; shard++)
                {
                    loads.Load[shard] =
                        Vary(Load[shard]) * (Owners[shard] == busiest ? Slowdown : 1);
                }

                Links.ForEach(link => loads.AddLink(link.One, link.Other, Vary(100)));
                var sample = LoadReports.Sum([LoadReports.Encode(loads, _ => Bytes)]);
                var moves = _pacer.Add(new(_nodes, [.. Owners], Allowed), sample, _now);
                moves.ForEach(move => Owners[move.Shard] = move.To);
                Moves.AddRange(moves);
            }

            return Moves.Count - before;
        }

        private double Vary(double value) => value * (0.8 + (0.4 * Random.NextDouble()));
    }
}
