using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Scorecard.Rows;

/// <summary>
/// Time from the start of a workflow that calls 1,000 functions at once until its caller has the result.
/// </summary>
internal sealed class PostgresFanOutRow() : PostgresRow("postgres-fan-out")
{
    private const int Rounds = 11;
    private const int Calls = 1_000;
    private const int Producers = 64;

    private TaskCompletionSource _handled = new();
    private int _left;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var node = await StartAsync(
            database,
            data,
            configure: waverless =>
            {
                waverless.AddFunction("flows/put", PutAsync, f => f.OnMessage().Writes("item_{}"));
                waverless.AddFunction("flows/one", (int number) => number, f => f.OnMessage());
                waverless.AddWorkflow(
                    "flows/fan",
                    async (WorkflowContext flow, int count) =>
                    {
                        var calls = Enumerable
                            .Range(0, count)
                            .Select(_ => flow.Call<int>("flows/one", 1));
                        return (await Task.WhenAll(calls)).Sum();
                    },
                    f => f.Sends("flows/one")
                );
            }
        );
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var store = node.Store("flows");
        var errors = 0L;
        async Task<double> FanOutAsync()
        {
            var began = Stopwatch.GetTimestamp();
            var id = await workflows.StartAsync("flows/fan", Calls);
            var ended = await workflows.WaitAsync("flows/fan", id);
            errors += ended?.Result?.Text == $"{Calls}" ? 0 : 1;
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        async Task<double> MessagesAsync()
        {
            (_left, _handled) = (Calls, new(TaskCreationOptions.RunContinuationsAsynchronously));
            var began = Stopwatch.GetTimestamp();
            await Parallel.ForAsync(
                0,
                Calls,
                new ParallelOptions { MaxDegreeOfParallelism = Producers },
                async (number, _) => await SendAsync(store, number)
            );
            await _handled.Task;
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        return Line.From(
            "PostgreSQL, fan-out to 1,000 functions",
            "ms",
            await Comparison.RunAsync(Rounds, FanOutAsync, MessagesAsync),
            Bar.RatioAtMost(2.5),
            $"1,000 messages from {Producers} senders, whose function writes a key",
            errors
        );
    }

    private static async Task SendAsync(IKvStore store, int number) =>
        await store.EnqueueTextAsync("flows/put", $"{number}");

    private async Task PutAsync(int number, FunctionContext context)
    {
        await context.SetTextAsync($"item_{number}", "x");
        if (Interlocked.Decrement(ref _left) == 0)
        {
            _handled.SetResult();
        }
    }
}
