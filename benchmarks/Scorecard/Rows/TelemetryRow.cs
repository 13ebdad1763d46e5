using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>Overhead of telemetry for the calls of a function.</summary>
internal sealed class TelemetryRow : IRow
{
    public string Name => "telemetry";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var sink = await ChildServers.StartAsync(ObservedServer.Sink);
        await using var servers = await ChildServers.StartAsync(
            ObservedServer.Dark,
            ChildServer.Node,
            ObservedServer.At(sink.Ports[0], traces: 0.01),
            ObservedServer.At(sink.Ports[0], traces: 1)
        );
        var load = new HttpLoad(16, ChildServer.Route, Body: "", "hello world");
        var rates = await load.MeasureAsync(servers.Ports);
        return
        [
            Compare("HTTP with /metrics, as by default", 1, Bar.RatioAtLeast(0.9)),
            Compare("HTTP with all telemetry, 1 % of traces", 2, Bar.RatioAtLeast(0.9)),
            Compare("HTTP with all telemetry, every trace", 3, Bar.None),
        ];

        Line Compare(string row, int server, Bar bar) =>
            rates.Compare(row, server, 0, bar, "the same node, unobserved");
    }
}
