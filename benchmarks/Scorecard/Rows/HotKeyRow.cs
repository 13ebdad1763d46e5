using System.Diagnostics;
using System.Globalization;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Scorecard.Rows;

/// <summary>
/// 32 callers read one key, wait 5 ms and write the key, while another function writes an unrelated key.
/// The runs include the conflicts by which the key becomes hot.
/// </summary>
internal sealed class HotKeyRow : IRow
{
    private const int Callers = 32;
    private const int Rounds = 5;
    private const int RoundWrites = 51;

    private int _runs;
    private int _requests;
    private int _errors;

    public string Name => "hot-key";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless =>
                waverless
                    .AddFunction("shop/hot", AddAsync, f => f.Post().Reads("hot").Writes("hot"))
                    .AddFunction("shop/other", WriteAsync, f => f.Post().Writes("other"))
        );
        var writes = await Comparison.RunAsync(
            Rounds,
            () => MedianAsync(node, Callers),
            () => MedianAsync(node, 0)
        );
        var last = await node.Invoker.InvokeAsync(new InvocationRequest("shop/hot"));
        _errors += Math.Abs(int.Parse(last.Text, CultureInfo.InvariantCulture) - ++_requests);
        var runs = (double)_runs / _requests;
        return
        [
            new Line(
                "runs per request on one key",
                "runs",
                runs,
                1,
                runs,
                Bar.RatioAtMost(1.1),
                "one run",
                _errors
            ),
            Line.From(
                "write beside a hot key",
                "us",
                writes,
                Bar.RatioAtMost(2),
                "the same write on an idle node",
                _errors
            ),
        ];
    }

    private static async Task WriteAsync(FunctionContext context) =>
        await context.SetTextAsync("other", "x");

    private async Task<string> AddAsync(FunctionContext context)
    {
        Interlocked.Increment(ref _runs);
        var count = int.Parse(
            await context.GetTextAsync("hot") ?? "0",
            CultureInfo.InvariantCulture
        );
        await Task.Delay(5);
        var next = (count + 1).ToString(CultureInfo.InvariantCulture);
        await context.SetTextAsync("hot", next);
        return next;
    }

    private async Task<double> MedianAsync(BenchmarkNode node, int callers)
    {
        var isDone = false;
        var crowd = Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(async _ =>
                {
                    while (!Volatile.Read(ref isDone))
                    {
                        await CallAsync(node, "shop/hot");
                        Interlocked.Increment(ref _requests);
                    }
                })
        );
        var times = new double[RoundWrites];
        for (var index = 0; index < times.Length; index++)
        {
            await Task.Delay(10);
            var began = Stopwatch.GetTimestamp();
            await CallAsync(node, "shop/other");
            times[index] = Stopwatch.GetElapsedTime(began).TotalMicroseconds;
        }

        Volatile.Write(ref isDone, true);
        await crowd;
        return Comparison.Median(times);
    }

    private async Task CallAsync(BenchmarkNode node, string function)
    {
        var result = await node.Invoker.InvokeAsync(new InvocationRequest(function));
        Interlocked.Add(ref _errors, result.IsCompleted ? 0 : 1);
    }
}
