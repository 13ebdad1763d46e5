using System.Net;
using Waverless.Cli.Children;
using Waverless.Cli.Dev.Clusters;
using Waverless.Experiments.Networks;
using Waverless.Hosting.Threads;

namespace Waverless.Cli.Experiments.Networks;

/// <summary>
/// Simulates a slow network by sending the traffic of each ordered pair of nodes through a relay.
/// Needs no privileges and works on all platforms.
/// </summary>
internal sealed class RelayNetwork : ILimitedNetwork
{
    private readonly PreciseTimeProvider _time = new();
    private readonly ShapedLink[] _links;
    private readonly Dictionary<(uint From, uint To), Relay> _relays = [];

    public RelayNetwork(int nodes, NetworkLimits limits)
    {
        Limits = limits;
        Addresses =
        [
            .. ClusterPlan
                .FreePorts(nodes)
                .Select(port => new IPEndPoint(IPAddress.Loopback, port)),
        ];
        _links = [.. Addresses.Select(_ => new ShapedLink(limits, _time))];
        for (var from = 0; from < nodes; from++)
        {
            foreach (var to in Enumerable.Range(0, nodes).Except([from]))
            {
                var relay = new Relay(Addresses[to], _links[from], _links[to]);
                _relays.Add(((uint)from + 1, (uint)to + 1), relay);
            }
        }
    }

    public NetworkKind Kind => NetworkKind.Relay;

    public NetworkLimits Limits { get; }

    public IReadOnlyList<IPEndPoint> Addresses { get; }

    public long CountBytes() => _links.Sum(link => link.Bytes);

    public NodeSettings Attach(NodeSettings node) =>
        node with
        {
            RelayPorts = _relays
                .Where(relay => relay.Key.From == node.NodeId)
                .ToDictionary(relay => relay.Key.To, relay => relay.Value.Port),
        };

    public async ValueTask DisposeAsync()
    {
        foreach (var relay in _relays.Values)
        {
            await relay.DisposeAsync();
        }

        _time.Dispose();
    }
}
