using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Storage;

namespace Scorecard.Rows;

/// <summary>
/// Messages per second for an empty function, from the send to the deletion, with random fairness keys and
/// a limit that is not reached.
/// </summary>
internal sealed class FairRateRow : IRow
{
    private const int Rounds = 9;
    private const int Writers = 64;
    private const int Messages = 96_000;

    private readonly SemaphoreSlim[] _handled =
    [
        .. Enumerable.Range(0, Writers).Select(_ => new SemaphoreSlim(0)),
    ];

    public string Name => "fair-rate";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var plain = await BenchmarkNode.StartAsync(
            data.At("plain"),
            waverless => waverless.AddFunction(Backlogs.Function, Work, f => f.OnMessage()),
            StorageDurability.Process
        );
        await using var fair = await BenchmarkNode.StartAsync(
            data.At("fair"),
            waverless =>
                waverless
                    .AddLimit(
                        "api",
                        limit =>
                            limit
                                .Rate(10_000_000, TimeSpan.FromSeconds(1))
                                .PerKey(rate: 100_000, concurrency: 1_000)
                    )
                    .AddFunction(Backlogs.Function, Work, f => f.OnMessage().Limit("api")),
            StorageDurability.Process
        );
        MessageOptions[] keys =
        [
            .. Enumerable
                .Range(0, 1_000)
                .Select(key => new MessageOptions { FairnessKey = $"tenant{key}" }),
        ];
        return
        [
            await CompareAsync("64 in flight", SendSinglyAsync),
            await CompareAsync("96,000 waiting", SendBacklogAsync),
        ];

        async Task<Line> CompareAsync(
            string name,
            Func<BenchmarkNode, MessageOptions[], Task> send
        ) =>
            Line.From(
                $"1,000 keys and a limit, {name}",
                "/s",
                await Comparison.RunAsync(
                    Rounds,
                    () => RateAsync(fair, keys, send),
                    () => RateAsync(plain, [MessageOptions.Default], send)
                ),
                Bar.RatioAtLeast(0.8),
                "messages without keys or limit"
            );
    }

    private static async Task<double> RateAsync(
        BenchmarkNode node,
        MessageOptions[] keys,
        Func<BenchmarkNode, MessageOptions[], Task> send
    )
    {
        var began = Stopwatch.GetTimestamp();
        await send(node, keys);
        await Backlogs.DrainAsync(node);
        return Messages / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private static async Task SendBacklogAsync(BenchmarkNode node, MessageOptions[] keys)
    {
        var (triggers, random) = (node.Services.GetRequiredService<Node>().Triggers, new Random(1));
        await triggers.PauseAsync();
        await Backlogs.SendAsync(node, Messages, () => keys[random.Next(keys.Length)]);
        await triggers.ResumeAsync();
    }

    private Task SendSinglyAsync(BenchmarkNode node, MessageOptions[] keys) =>
        Task.WhenAll(
                Enumerable
                    .Range(0, Writers)
                    .Select(writer =>
                        Task.Run(async () =>
                        {
                            var (store, batch, random) = (
                                node.Store(Backlogs.App),
                                new KvBatch(),
                                new Random(writer)
                            );
                            for (var index = 0; index < Messages / Writers; index++)
                            {
                                batch.Clear();
                                await store.CommitAsync(
                                    batch.Enqueue(
                                        Backlogs.Function,
                                        [(byte)writer],
                                        keys[random.Next(keys.Length)]
                                    )
                                );
                                await _handled[writer].WaitAsync();
                            }
                        })
                    )
            )
            .WaitAsync(TimeSpan.FromMinutes(2));

    private void Work(FunctionContext context)
    {
        if (context.Payload.Bytes.FirstSpan is [var writer])
        {
            _handled[writer].Release();
        }
    }
}
