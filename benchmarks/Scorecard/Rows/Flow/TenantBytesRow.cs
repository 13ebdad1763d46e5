using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Scorecard.Rows;

/// <summary>Bytes allocated per message, from the send to the deletion. The function writes a key.</summary>
internal sealed class TenantBytesRow : IRow
{
    private const int Rounds = 7;
    private const int Messages = 5_000;

    private readonly string[] _tenants = [.. Enumerable.Range(0, 1_000).Select(id => $"t{id}")];
    private long _sent;
    private long _handled;

    public string Name => "tenant-bytes";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var plain = await BenchmarkNode.StartAsync(data.At("plain"), AddFunction);
        await using var shared = await BenchmarkNode.StartAsync(
            data.At("tenants"),
            waverless =>
                AddFunction(waverless.UseTenants(tenants => tenants.FromHeader("X-Tenant")))
        );
        var rounds = await Comparison.RunAsync(
            Rounds,
            () => BytesAsync(shared, hasTenants: true),
            () => BytesAsync(plain, hasTenants: false)
        );
        return
        [
            Line.From(
                "message with 1,000 tenants, bytes",
                "B",
                rounds,
                Bar.RatioAtMost(1.15),
                "the same without tenants; 64 senders",
                Math.Abs(_sent - _handled)
            ),
        ];
    }

    private void AddFunction(IWaverlessBuilder waverless) =>
        waverless.AddFunction(
            Backlogs.Function,
            async (Item item, FunctionContext context) =>
            {
                await context.SetTextAsync($"item_{item.Id}", "one");
                Interlocked.Increment(ref _handled);
            },
            f => f.OnMessage().Writes("item_{}")
        );

    private async Task<double> BytesAsync(BenchmarkNode node, bool hasTenants)
    {
        var store = node.Store(Backlogs.App);
        var before = GC.GetTotalAllocatedBytes(precise: true);
        await Parallel.ForAsync(
            0,
            Messages,
            new ParallelOptions { MaxDegreeOfParallelism = 64 },
            async (index, _) =>
            {
                if (hasTenants)
                {
                    using var scope = TenantScope.Begin(_tenants[index % _tenants.Length]);
                    await SendAsync(store);
                }
                else
                {
                    await SendAsync(store);
                }
            }
        );
        await Backlogs.DrainAsync(node);
        return (GC.GetTotalAllocatedBytes(precise: true) - before) / (double)Messages;
    }

    private async Task SendAsync(IKvStore store) =>
        await store.EnqueueJsonAsync(Backlogs.Function, new Item(Interlocked.Increment(ref _sent)));

    internal sealed record Item(long Id);
}
