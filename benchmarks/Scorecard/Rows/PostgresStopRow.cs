using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Nodes;

namespace Scorecard.Rows;

/// <summary>
/// The time from the stop of a node until all its keys can be written through another one.
/// </summary>
internal sealed class PostgresStopRow() : PostgresRow("postgres-stop")
{
    private const int Rounds = 5;
    private const int Apps = 16;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var node = await StartAsync(database, data);
        var errors = 0L;
        async Task WriteAsync()
        {
            for (var app = 0; app < Apps; app++)
            {
                var result = await node.Store($"app{app}").SetAsync("k", KvNode.Value);
                errors += result.IsCommitted ? 0 : 1;
            }
        }

        await WriteAsync();
        var times = new double[Rounds];
        for (var round = 0; round < Rounds; round++)
        {
            var other = await StartAsync(database, data, $"other{round}");
            var cluster = other.Services.GetRequiredService<Node>().Cluster!;
            while (cluster.Owners.Map.ShardCountOf(cluster.Self) < 100)
            {
                await Task.Delay(50);
            }

            await WriteAsync();
            var began = Stopwatch.GetTimestamp();
            var stopping = other.DisposeAsync().AsTask();
            await WriteAsync();
            times[round] = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            await stopping;
        }

        var median = Comparison.Median(times);
        return new Line(
            "PostgreSQL, stop of a node to the last write elsewhere",
            "ms",
            median,
            0,
            0,
            Bar.AtMost(1_000),
            $"{Apps} apps",
            errors
        );
    }
}
