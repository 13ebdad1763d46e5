using System.Globalization;
using System.Net;
using Waverless.Cli.Children;
using Waverless.Experiments.Networks;

namespace Waverless.Cli.Experiments.Networks;

/// <summary>
/// Limits the network with Linux traffic control. Each node has its own network namespace, and another
/// namespace contains the bridge between them. The machine's network is not changed.
/// </summary>
internal sealed class TcNetwork : ILimitedNetwork
{
    private const string InterfaceName = "eth0";
    private const int Port = 2500;
    private const int MinBurstBytes = 4 << 10;

    /// <summary>Position of the number of sent bytes in a line of <c>/proc/net/dev</c>.</summary>
    private const int SentBytesField = 9;

    private readonly NetworkNamespace _bridge;
    private readonly List<NetworkNamespace> _nodes = [];

    private TcNetwork(NetworkNamespace bridge, int nodes, NetworkLimits limits)
    {
        (_bridge, Limits) = (bridge, limits);
        Addresses =
        [
            .. from node in Enumerable.Range(1, nodes)
            select new IPEndPoint(IPAddress.Parse($"10.0.0.{node}"), Port),
        ];
    }

    public NetworkKind Kind => NetworkKind.Tc;

    public NetworkLimits Limits { get; }

    public IReadOnlyList<IPEndPoint> Addresses { get; }

    /// <summary>Creates the namespaces and connects them.</summary>
    /// <exception cref="IOException">
    /// A privilege, a program or a feature of the kernel is missing.
    /// </exception>
    public static async Task<TcNetwork> CreateAsync(
        int nodes,
        NetworkLimits limits,
        CancellationToken ct
    )
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
        {
            throw new IOException("Network namespaces require Linux and root privileges");
        }

        var network = new TcNetwork(await NetworkNamespace.CreateAsync(ct), nodes, limits);
        try
        {
            await network._bridge.RunAsync("ip link add name lan up type bridge", ct);
            foreach (var address in network.Addresses)
            {
                await network.AddNodeAsync(address.Address, ct);
            }

            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    public long CountBytes() =>
        _nodes.Sum(node =>
        {
            var fields = File.ReadLines($"/proc/{node.ProcessId}/net/dev")
                .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
                .First(fields => fields[0] == InterfaceName);
            return long.Parse(fields[SentBytesField], CultureInfo.InvariantCulture);
        });

    /// <remarks>
    /// The node serves HTTP on a Unix socket, which the tool can reach from outside the node's
    /// network namespace.
    /// </remarks>
    public NodeSettings Attach(NodeSettings node) =>
        node with
        {
            NetworkNamespace = _nodes[(int)node.NodeId!.Value - 1].Path,
            Url = $"http://unix:{node.DataFolder}.sock",
        };

    public async ValueTask DisposeAsync()
    {
        foreach (var space in _nodes.Append(_bridge))
        {
            await space.DisposeAsync();
        }
    }

    private async Task AddNodeAsync(IPAddress address, CancellationToken ct)
    {
        var node = await NetworkNamespace.CreateAsync(ct);
        _nodes.Add(node);
        var port = $"port{_nodes.Count}";
        await _bridge.RunAsync(
            $"ip link add name {port} type veth peer name {InterfaceName} netns {node.ProcessId}",
            ct
        );
        await _bridge.RunAsync($"ip link set dev {port} master lan up", ct);
        await node.RunAsync($"ip address add {address}/24 dev {InterfaceName}", ct);
        await node.RunAsync($"ip link set dev {InterfaceName} up", ct);
        await node.RunAsync("ip link set dev lo up", ct);

        // The sender's network interface limits the bandwidth. The receiver's bridge port adds the delay.
        var burst = Math.Max(MinBurstBytes, Limits.BytesPerSecond / 1_000);
        await node.RunAsync(
            $"tc qdisc add dev {InterfaceName} root tbf rate {Limits.BandwidthText} "
                + $"burst {burst} latency 70ms",
            ct
        );
        if (Limits.Delay > TimeSpan.Zero)
        {
            // With its default limit of 1,000 packets, netem would drop packets on a fast network.
            await _bridge.RunAsync(
                $"tc qdisc add dev {port} root netem delay {Limits.DelayText} limit 100000",
                ct
            );
        }
    }
}
