using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;

namespace Scorecard.Rows;

/// <summary>A fresh instance and one request of a <c>wasi:http</c> component, without a network.</summary>
internal sealed class ComponentRow : IRow
{
    public string Name => "guest-component";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless => waverless.AddApps(GuestApps.Component).AddApps(GuestApps.Module)
        );
        var component = new TimedCall(node, new("http_component/web"));
        var module = new TimedCall(node, new("rust_module/web"));
        return
        [
            await component.CompareAsync(
                "fresh Rust component and request",
                module,
                Bar.RatioAtMost(2),
                "the same work as a Rust module"
            ),
        ];
    }
}
