using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>
/// Requests to a delegate as a function. Baseline: the same delegate as a minimal-API endpoint.
/// </summary>
internal sealed class DelegateHttpRow : IRow
{
    public string Name => "delegate-http";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var servers = await ChildServers.StartAsync(
            DelegateServer.Functions,
            DelegateServer.Endpoints
        );
        List<Line> lines = [];
        foreach (var connections in (int[])[16, 64])
        {
            lines.Add(await MeasureAsync(servers, connections, "text", DelegateServer.Text));
            lines.Add(await MeasureAsync(servers, connections, "JSON", DelegateServer.Json));
        }

        return lines;
    }

    private static async Task<Line> MeasureAsync(
        ChildServers servers,
        int connections,
        string what,
        Exchange call
    )
    {
        var load = new HttpLoad(connections, call.Route, call.Body, call.Answer);
        var rates = await load.MeasureAsync(servers.Ports);
        return rates.Compare(
            $".NET delegate, {what}, {connections} connections",
            0,
            1,
            Bar.RatioAtLeast(0.95),
            "the same delegate as a minimal-API endpoint"
        );
    }
}
