using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Scorecard.Rows;

/// <summary>
/// 100 .NET functions, each of which writes a key and sends a message to the next one. Unlike
/// WebAssembly functions, each of them waits until the previous commit is stored.
/// </summary>
internal sealed class PostgresDelegateHopsRow() : PostgresRow("postgres-hops-delegates")
{
    private const int Rounds = 15;
    private const int Hops = 100;

    private TaskCompletionSource _ended = new();

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var node = await StartAsync(
            database,
            data,
            configure: waverless =>
                waverless.AddFunction(
                    "chain/hop",
                    HopAsync,
                    f => f.OnMessage().Writes("count").Sends("chain/hop")
                )
        );
        await using var bare = await BarePostgres.OpenAsync(database, PostgresCommitRow.EntryBytes);
        var store = node.Store("chain");
        async Task<double> ChainAsync()
        {
            _ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var began = Stopwatch.GetTimestamp();
            await store.EnqueueAsync("chain/hop", new byte[] { 1 });
            await _ended.Task;
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        async Task<double> BareAsync()
        {
            var began = Stopwatch.GetTimestamp();
            await bare.MedianAsync(Hops);
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        return Line.From(
            "PostgreSQL, 100 hops of .NET",
            "ms",
            await Comparison.RunAsync(Rounds, ChainAsync, BareAsync),
            Bar.RatioAtMost(1.3),
            "100 transactions with the same update and insert by Npgsql"
        );
    }

    private async ValueTask<InvocationResult> HopAsync(FunctionContext context)
    {
        var count = context.Payload.Bytes.FirstSpan[0];
        await context.SetAsync("count", [count]);
        if (count < Hops)
        {
            await context.EnqueueAsync("chain/hop", new[] { (byte)(count + 1) });
        }
        else
        {
            _ended.SetResult();
        }

        return InvocationResult.Completed();
    }
}
