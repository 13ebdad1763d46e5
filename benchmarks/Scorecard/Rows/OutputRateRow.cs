using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Storage;

namespace Scorecard.Rows;

/// <summary>Jobs that append items one by one, until readers have all of them, against messages.</summary>
internal sealed class OutputRateRow : IRow
{
    private const int Rounds = 11;
    private const int Writers = 64;
    private const int PerWriter = 200;

    public string Name => "output-rate";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        var (flight, errors) = (new Flight(Writers), 0);
        await using var messages = await flight.StartAsync(data, StorageDurability.Disk);
        await using var node = await BenchmarkNode.StartAsync(
            data.At("output"),
            waverless => waverless.AddFunction("app/write", WriteAsync, f => f.OnMessage()),
            StorageDurability.Disk
        );
        async Task FollowAsync(int writer)
        {
            var id = await node.Services.GetRequiredService<IJobs>().EnqueueAsync("app/write");
            var count = await node
                .Services.GetRequiredService<IWorkOutputs>()
                .OfJob(id)
                .FollowAsync()
                .CountAsync();
            Interlocked.Add(ref errors, count == PerWriter + 1 ? 0 : 1);
        }

        var rounds = await Comparison.RunAsync(
            Rounds,
            () => RateOfAsync(() => Task.WhenAll(Enumerable.Range(0, Writers).Select(FollowAsync))),
            () => RateOfAsync(() => flight.RunAsync(messages, PerWriter))
        );
        return
        [
            Line.From(
                "output items, 64 jobs with readers, Disk",
                "/s",
                rounds,
                Bar.RatioAtLeast(0.8),
                "messages, 64 in flight",
                errors + flight.Errors
            ),
        ];
    }

    private static async Task WriteAsync(FunctionContext context)
    {
        var text = new string('x', KvNode.ValueBytes);
        for (var index = 0; index < PerWriter; index++)
        {
            context.AppendOutput(text);
            await Task.Yield();
        }
    }

    private static async Task<double> RateOfAsync(Func<Task> round)
    {
        var began = Stopwatch.GetTimestamp();
        await round();
        return Writers * PerWriter / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
