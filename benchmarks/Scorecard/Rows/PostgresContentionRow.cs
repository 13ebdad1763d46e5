using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Shared;

namespace Scorecard.Rows;

/// <summary>A function that reads a key, updates the one row of its tenant, and writes the key.</summary>
internal sealed class PostgresContentionRow : IRow
{
    private const int Rounds = 7;
    private const int Calls = 300;

    private IFunctionInvoker _invoker = null!;
    private int _runs;
    private int _round;

    public string Name => "postgres-contention";

    public string? Missing => PostgresServer.MissingReason;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var server = PostgresServer.Start();
        using var data = new TemporaryFolder();
        await using var source = NpgsqlDataSource.Create(server.ConnectionString);
        await using var create = source.CreateCommand(
            "CREATE TABLE totals AS SELECT unnest('{a,b}'::text[]) AS tenant, 0 AS total"
        );
        await create.ExecuteNonQueryAsync();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless =>
                waverless
                    .UsePostgres(server.ConnectionString)
                    .AddFunction(
                        "bank/add",
                        AddAsync,
                        f =>
                            f.Post()
                                .PartitionBy("tenant")
                                .Reads("k_{tenant}_{}")
                                .Writes("k_{tenant}_{}")
                    )
        );
        _invoker = node.Invoker;
        List<Line> lines = [];
        foreach (var keys in (int[])[1, 4, Calls])
        {
            var rates = await Comparison.RunAsync(
                Rounds,
                () => RateAsync(25, keys),
                () => RateAsync(1, keys)
            );
            lines.Add(
                Line.From(
                    $"SQL, 25 callers, 1 row, {keys} keys",
                    "/s",
                    rates,
                    Bar.RatioAtLeast(0.8),
                    "one caller"
                )
            );
        }

        var runs = await Comparison.RunAsync(Rounds, () => RunsAsync(25), () => RunsAsync(1));
        var latency = await Comparison.RunAsync(
            Rounds,
            () => LatencyAsync(100),
            () => LatencyAsync(0)
        );
        return
        [
            .. lines,
            Line.From(
                "SQL, runs per call on one key",
                "runs",
                runs,
                Bar.RatioAtMost(1.2),
                "one caller"
            ),
            Line.From(
                "SQL beside a tenant's 100 callers",
                "ms",
                latency,
                Bar.RatioAtMost(3),
                "the same calls alone"
            ),
        ];
    }

    /// <summary>Uses new keys, so that the conflicts that make them hot are included.</summary>
    private async Task<double> RateAsync(int callers, int keys)
    {
        var (first, began) = (++_round * Calls, Stopwatch.GetTimestamp());
        await Parallel.ForAsync(
            0,
            Calls,
            new ParallelOptions { MaxDegreeOfParallelism = callers },
            async (i, ct) =>
                await _invoker.CallAsync<int>("bank/add", new Input("a", first + (i % keys)), ct)
        );
        return Calls / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private async Task<double> RunsAsync(int callers)
    {
        _runs = 0;
        await RateAsync(callers, 1);
        return (double)_runs / Calls;
    }

    private async Task<double> LatencyAsync(int others)
    {
        var isMeasuring = true;
        var load = Task.WhenAll(
            Enumerable
                .Range(0, others)
                .Select(async _ =>
                {
                    while (Volatile.Read(ref isMeasuring))
                    {
                        await _invoker.CallAsync<int>("bank/add", new Input("a", 0));
                    }
                })
        );
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < Calls; i++)
        {
            await _invoker.CallAsync<int>("bank/add", new Input("b", 0));
        }

        var mean = Stopwatch.GetElapsedTime(began).TotalMilliseconds / Calls;
        Volatile.Write(ref isMeasuring, false);
        await load;
        return mean;
    }

    private async Task<int> AddAsync(Input input, NpgsqlTransaction sql, FunctionContext context)
    {
        Interlocked.Increment(ref _runs);
        var key = $"k_{input.Tenant}_{input.Key}";
        var count = await context.GetJsonAsync<int>(key);
        await using var update = new NpgsqlCommand(
            "UPDATE totals SET total = total + 1 WHERE tenant = $1",
            sql.Connection
        );
        update.Parameters.Add(new() { Value = input.Tenant });
        await update.ExecuteNonQueryAsync();
        await context.SetJsonAsync(key, count + 1);
        return count;
    }

    private sealed record Input(string Tenant, int Key);
}
