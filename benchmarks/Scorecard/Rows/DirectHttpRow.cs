using System.Globalization;
using Scorecard.Children;
using Scorecard.Http;

namespace Scorecard.Rows;

/// <summary>
/// Requests to an app's own web server through its node. Baselines: requests without the node, and
/// requests through a proxy instead of the node.
/// </summary>
internal sealed class DirectHttpRow(DirectApp app) : IRow
{
    public string Name => $"direct-http-{app.Title}";

    public string? Missing => app.Missing;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var node = await ChildServers.StartAsync(DirectServer.With(app));
        var own = await OwnPortAsync(node.Ports[0]);
        await using var proxy = await ChildServers.StartAsync(ForwarderServer.To(own));
        int[] ports = [node.Ports[0], own, proxy.Ports[0]];
        return
        [
            .. await MeasureAsync(ports, 16),
            .. await MeasureAsync(ports, 64),
            await ForwardingCost.MeasureAsync(app, Load(16), node, proxy),
        ];
    }

    private async Task<int> OwnPortAsync(int node)
    {
        using var client = new HttpClient();
        var url = new Uri($"http://127.0.0.1:{node}{app.PortRoute}");
        using var response = await client.PostAsync(url, null);
        var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        return int.Parse(text, CultureInfo.InvariantCulture);
    }

    private HttpLoad Load(int connections) =>
        new(connections, app.Hello.Route, app.Hello.Body, app.Hello.Answer)
        {
            NumberHeader = DirectApp.CallHeader,
        };

    private async Task<IEnumerable<Line>> MeasureAsync(int[] ports, int connections)
    {
        var rates = await Load(connections).MeasureAsync(ports);
        var row = $"call: direct, {app.Title}, {connections} connections";
        return
        [
            Compare(1, Bar.RatioAtLeast(0.7), "the app's own HTTP server, called directly"),
            Compare(2, Bar.RatioAtLeast(0.9), "a bare YARP proxy in front of the same server"),
        ];

        Line Compare(int other, Bar bar, string against) =>
            rates.Compare(row, 0, other, bar, against);
    }
}
