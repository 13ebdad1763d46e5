using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;

namespace Scorecard.Rows;

/// <summary>A guest calls another guest, which gets a fresh instance for each call.</summary>
internal sealed class GuestCallRow : IRow
{
    private const byte Calls = 50;

    public string Name => "guest-call";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless => waverless.AddApps(GuestApps.Module)
        );
        var direct = new TimedCall(node, new("rust_module/callee"));
        TimedCall Caller(byte calls) =>
            new(node, new("rust_module/caller", Payload.From(new[] { calls })))
            {
                Operations = calls,
            };

        return
        [
            await Caller(1)
                .CompareAsync(
                    "fresh guest that makes one call",
                    direct,
                    Bar.None,
                    "the same; two instances against one"
                ),
            await Caller(Calls)
                .CompareAsync(
                    "call from guest to guest",
                    direct,
                    Bar.RatioAtMost(1.5),
                    $"a direct invocation of the called guest; {Calls} calls in an invocation"
                ),
        ];
    }
}
