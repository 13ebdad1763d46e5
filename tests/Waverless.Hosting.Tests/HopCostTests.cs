using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage;

namespace Waverless.Hosting;

/// <summary>Bounds the cost of a hop: a write starts a function, which reads and writes the key.</summary>
public sealed class HopCostTests
{
    // The JIT has not optimized the code yet. Optimized code allocates up to a tenth less.
    // On a busy machine, each .NET hop also uses up its slice, and starts a new task.
    [Theory]
    [InlineData("longchain", 1_250)]
    [InlineData("managed", 3_450)]
    public async Task A_hop_allocates_little_and_commits_once(string app, int bytesMax)
    {
        using var folder = new TempFolder();
        var meter = new HopMeter();
        await using var node = await TestNode.StartAsync(
            w =>
                w.Configure(options =>
                    {
                        options.DataFolder = folder["data"];

                        // Bytes are counted per thread, and a hop that waits for the disk leaves its thread.
                        options.Durability = StorageDurability.Process;
                    })
                    .AddApps("apps/longchain")
                    .AddFunction(
                        "managed/chain_begin",
                        (FunctionContext c) => c.SetTextAsync("count", "1"),
                        f => f.Rpc().Writes("count")
                    )
                    .AddFunction(
                        "managed/chain_loop",
                        CountAsync,
                        f => f.OnSet("count").Reads("count").Writes("count")
                    ),
            builder => builder.Services.AddSingleton<IPlugin>(meter)
        );
        for (var chain = 0; chain < 20; chain++)
        {
            Assert.Equal(101, (await node.CascadeAsync($"{app}/chain_begin")).Cascade!.Invocations);
        }

        // Percentiles exclude first runs, runs that the history keeps, and delayed runs.
        var hops = meter
            .Runs.Zip(meter.Runs.Skip(1))
            .Where(hop => hop.First.Thread == hop.Second.Thread)
            .ToList();
        Assert.Equal(
            1,
            Percentile(50, hops.Select(hop => hop.Second.Revision - hop.First.Revision))
        );
        Assert.InRange(
            Percentile(10, hops.Select(hop => hop.Second.Bytes - hop.First.Bytes)),
            1,
            bytesMax
        );
    }

    private static long Percentile(int percent, IEnumerable<long> values)
    {
        var sorted = values.Order().ToList();
        return sorted[sorted.Count * percent / 100];
    }

    private static async Task CountAsync(FunctionContext context)
    {
        var count = int.Parse((await context.GetTextAsync("count"))!, CultureInfo.InvariantCulture);
        if (count < 100)
        {
            await context.SetTextAsync("count", (count + 1).ToString(CultureInfo.InvariantCulture));
        }
    }

    private sealed class HopMeter : IRunInterceptor
    {
        public List<(int Thread, long Bytes, long Revision)> Runs { get; } = [];

        public bool AppliesTo(DeployedFunction function) =>
            function.Address.Function == "chain_loop";

        // The events of one key run one after the other.
        public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
        {
            var revision = (long)rest.Run.Call.EventId.Revision;
            Runs.Add(
                (
                    Environment.CurrentManagedThreadId,
                    GC.GetAllocatedBytesForCurrentThread(),
                    revision
                )
            );
            return rest.InvokeAsync(ct);
        }
    }
}
