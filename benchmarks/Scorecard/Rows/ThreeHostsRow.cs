using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Nodes;
using Waverless.Shared;

namespace Scorecard.Rows;

/// <summary>An app with 64 partitions whose function waits, on one host and then on three.</summary>
internal sealed class ThreeHostsRow : IRow
{
    private const int Concurrency = 16;
    private const int CallersPerHost = 4 * Concurrency;
    private const int CallsPerHost = 1_600;
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(50);

    private readonly PartitionedCalls _calls = new("waits", 64);
    private readonly int[] _runs = new int[3];

    public string Name => "postgres-three-hosts";

    public string? Missing => PostgresServer.MissingReason;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var server = PostgresServer.Start();
        using var data = new TemporaryFolder();
        await using var first = await StartAsync(0);
        var one = await RateAsync([first]);
        await using var second = await StartAsync(1);
        await using var third = await StartAsync(2);
        var cluster = third.Services.GetRequiredService<Node>().Cluster!;
        while (cluster.Owners.Map.ShardCountOf(cluster.Self) == 0)
        {
            await Task.Delay(Wait);
        }

        var three = await RateAsync([first, second, third]);
        var share = _runs.Average();
        return
        [
            new(
                "PostgreSQL, calls that wait, three hosts",
                "/s",
                three,
                one,
                three / one,
                Bar.RatioAtLeast(2.6),
                $"one host. {Concurrency} at once per host, {Wait.TotalMilliseconds} ms each",
                _calls.Errors
            ),
            new(
                "the same, runs on the busiest host",
                "",
                _runs.Max(),
                share,
                _runs.Max() / share,
                Bar.RatioAtMost(1.25),
                "a third of all runs"
            ),
        ];

        Task<BenchmarkNode> StartAsync(int host) =>
            BenchmarkNode.StartAsync(
                data.At($"host{host}"),
                waverless =>
                    _calls.AddTo(
                        waverless.UsePostgres(server.ConnectionString),
                        Concurrency,
                        () =>
                        {
                            Interlocked.Increment(ref _runs[host]);
                            return Task.Delay(Wait);
                        }
                    )
            );
    }

    private async Task<double> RateAsync(BenchmarkNode[] hosts)
    {
        await _calls.RateAsync(
            hosts,
            hosts.Length * CallersPerHost,
            hosts.Length * CallsPerHost / 2
        );
        Array.Clear(_runs);
        return await _calls.RateAsync(
            hosts,
            hosts.Length * CallersPerHost,
            hosts.Length * CallsPerHost
        );
    }
}
