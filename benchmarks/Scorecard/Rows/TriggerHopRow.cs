using Harness.Nodes;
using Harness.Storage;

namespace Scorecard.Rows;

/// <summary>
/// Time from the call of a write until the triggered .NET function starts. Busy: the next write
/// follows as soon as the function has started. Idle: the node is idle for 2 ms before each write.
/// </summary>
internal sealed class TriggerHopRow : IRow
{
    private const int Rounds = 31;
    private const int RoundHops = 1_000;
    private const int IdleRounds = 5;
    private const int IdleHops = 100;

    public string Name => "trigger-hop";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        var probe = new HopProbe();
        using var data = new TemporaryFolder();
        await using var node = await KvNode.StartAsync(data, probe.Land);
        using var bare = new BareRocks(data.At("bare"));
        var store = node.Store(KvNode.App);
        Task<double> Hops() => HopProbe.MedianAsync(RoundHops, index => probe.Hop(store, index));
        Task<double> Batches() =>
            HopProbe.MedianAsync(RoundHops, index => probe.Batch(bare, index));
        var busy = await Comparison.RunAsync(Rounds, Hops, Batches);
        var idle = await Comparison.RunAsync(
            IdleRounds,
            () => IdleAsync(index => probe.Hop(store, index)),
            () => IdleAsync(index => probe.Batch(bare, index))
        );
        return
        [
            Line.From(
                "KV set to triggered function, busy",
                "us",
                busy,
                Bar.RatioAtMost(4),
                "one RocksDB batch of put + event record",
                probe.Errors
            ),
            Line.From(
                "KV set to triggered function, idle",
                "us",
                idle,
                Bar.AtMost(60),
                "the same batch; 2 ms idle before each, for both",
                probe.Errors
            ),
        ];
    }

    private static Task<double> IdleAsync(Func<int, double> step) =>
        HopProbe.MedianAsync(
            IdleHops,
            index =>
            {
                Thread.Sleep(2);
                return step(index);
            }
        );
}
