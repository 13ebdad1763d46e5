using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>Requests per second through a handler for WASI 0.3, and the same one for WASI 0.2.</summary>
internal sealed class AsyncComponentHttpRow : IRow
{
    private const int Connections = 64;

    public string Name => "wasi-0.3";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var servers = await ChildServers.StartAsync(
            ComponentServer.AsyncNode,
            ComponentServer.Node
        );
        var load = new HttpLoad(Connections, ComponentServer.Route, Body: "", "hello");
        var rates = await load.MeasureAsync(servers.Ports);
        return
        [
            rates.Compare(
                $"HTTP, WASI 0.3, {Connections} connections",
                0,
                1,
                Bar.RatioAtLeast(0.9),
                "the same component for WASI 0.2"
            ),
        ];
    }
}
