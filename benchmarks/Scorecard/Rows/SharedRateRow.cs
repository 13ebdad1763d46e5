using System.Collections.Concurrent;
using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Nodes;

namespace Scorecard.Rows;

/// <summary>Three hosts work off a backlog of messages under one rate limit.</summary>
internal sealed class SharedRateRow() : PostgresRow("postgres-shared-rate")
{
    private const int Rate = 100;
    private const int Tenants = 100;
    private const int Periods = 20;

    private readonly ConcurrentQueue<(long At, int Host)> _starts = new();

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var first = await StartHostAsync(database, data, 1);
        await using var second = await StartHostAsync(database, data, 2);
        await using var third = await StartHostAsync(database, data, 3);
        var store = first.Services.GetRequiredService<Node>().Store("mail");
        for (var tenant = 0; tenant < Tenants; tenant++)
        {
            var batch = new KvBatch();
            for (var i = 0; i < 2 * Periods * Rate / Tenants; i++)
            {
                batch.Enqueue("send", [], new MessageOptions { PartitionKey = $"t{tenant}" });
            }

            if (await store.CommitAsync(batch) is { IsCommitted: false } refused)
            {
                throw new InvalidOperationException(refused.Reason);
            }
        }

        while (_starts.Count < (Periods + 1) * Rate)
        {
            await Task.Delay(100);
        }

        // Starts that are whole periods apart are compared, so the first burst does not count as use.
        var starts = _starts.Order().ToArray();
        var rate = Periods * Rate / Enumerable.Range(0, Rate).Average(i => Seconds(i, Periods));
        var byHost = starts.CountBy(start => start.Host).Select(host => host.Value);
        return new(
            "use of a rate limit by three hosts with a backlog",
            "/s",
            rate,
            Rate,
            rate / Rate,
            Bar.RatioAtLeast(0.95),
            $"the limit. An excess in any second is an error. Runs by host: {string.Join(", ", byHost)}",
            Enumerable.Range(0, starts.Length - Rate).Count(i => Seconds(i, 1) < 1)
        );

        double Seconds(int from, int periods) =>
            Stopwatch
                .GetElapsedTime(starts[from].At, starts[from + (periods * Rate)].At)
                .TotalSeconds;
    }

    private async Task<BenchmarkNode> StartHostAsync(
        string database,
        TemporaryFolder data,
        int number
    )
    {
        var host = await StartAsync(
            database,
            data,
            $"host{number}",
            waverless =>
                waverless
                    .AddLimit("mail-api", limit => limit.Rate(Rate, TimeSpan.FromSeconds(1)))
                    .ConfigureApp("mail", app => app.Partitions(64))
                    .AddFunction(
                        "mail/send",
                        () => _starts.Enqueue((Stopwatch.GetTimestamp(), number)),
                        f => f.OnMessage().Limit("mail-api")
                    )
        );
        var cluster = host.Services.GetRequiredService<Node>().Cluster!;
        while (cluster.Owners.Map.ShardCountOf(cluster.Self) == 0)
        {
            await Task.Delay(50);
        }

        return host;
    }
}
