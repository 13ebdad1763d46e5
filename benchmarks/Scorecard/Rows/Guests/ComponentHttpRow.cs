using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>Requests per second through a component, with a fresh instance for each request.</summary>
internal sealed class ComponentHttpRow : IRow
{
    private const int Connections = 64;

    public string Name => "guest-http";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var servers = await ChildServers.StartAsync(
            ComponentServer.Node,
            ComponentServer.Endpoints
        );
        var load = new HttpLoad(Connections, ComponentServer.Route, Body: "", "hello");
        var rates = await load.MeasureAsync(servers.Ports);
        return
        [
            rates.Compare(
                $"HTTP, component, {Connections} connections",
                0,
                1,
                Bar.RatioAtLeast(0.6),
                "minimal API, text"
            ),
        ];
    }
}
