using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>
/// Requests per second of several servers in child processes, measured alternately.
/// </summary>
internal sealed class HttpRow : IRow
{
    public string Name => "http";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var servers = await ChildServers.StartAsync(
            ChildServer.Node,
            ChildServer.Text,
            ChildServer.Raw,
            ChildServer.Lean
        );
        return [.. await MeasureAsync(16, servers.Ports), .. await MeasureAsync(64, servers.Ports)];
    }

    private static async Task<IEnumerable<Line>> MeasureAsync(int connections, int[] ports)
    {
        var load = new HttpLoad(connections, ChildServer.Route, Body: "", "hello world");
        var rates = await load.MeasureAsync(ports);
        var name = $"HTTP POST /fn2/fn2, {connections} connections";
        var information = $"HTTP for information, {connections} connections";
        return
        [
            rates.Compare(name, 0, 1, Bar.RatioAtLeast(0.7), "minimal API, text"),
            rates.Compare(name, 0, 2, Bar.RatioAtLeast(0.9), "same, raw C API"),
            rates.Compare(information, 0, 3, Bar.None, "leanest RequestDelegate"),
        ];
    }
}
