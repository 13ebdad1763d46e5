using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;

namespace Scorecard.Rows;

/// <summary>
/// 100 WebAssembly functions, each triggered by the value that the previous one wrote.
/// </summary>
internal sealed class PostgresHopsRow() : PostgresRow("postgres-hops")
{
    private const int Rounds = 15;
    private const int Hops = 100;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        var app = BenchmarkNode.AppFolder("longchain");
        await using var node = await StartAsync(
            database,
            data,
            configure: waverless => waverless.AddApps(app)
        );
        await using var bare = await BarePostgres.OpenAsync(database, PostgresCommitRow.EntryBytes);
        var request = new InvocationRequest("longchain/chain_begin") { WaitForCascade = true };
        var errors = 0L;
        async Task<double> ChainAsync()
        {
            var began = Stopwatch.GetTimestamp();
            var result = await node.Invoker.InvokeAsync(request);
            var isRight = result.Cascade is { IsFinished: true, LongestChain: Hops + 1 };
            errors += isRight ? 0 : 1;
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        async Task<double> BareAsync()
        {
            var began = Stopwatch.GetTimestamp();
            await bare.MedianAsync(Hops);
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        var rounds = await Comparison.RunAsync(Rounds, ChainAsync, BareAsync);
        return Line.From(
            "PostgreSQL, 100 durable hops",
            "ms",
            rounds,
            Bar.RatioAtMost(1.3),
            "100 transactions with the same update and insert by Npgsql",
            errors
        );
    }
}
