using System.Net;
using System.Net.Sockets;
using Waverless.Cli.Children;
using Waverless.Cli.Dev;
using Waverless.Cli.Dev.Clusters;
using Waverless.Cli.Dev.Logs;
using Waverless.Cli.Experiments.Networks;
using Waverless.Experiments.Costs;
using Waverless.Experiments.Load;
using Waverless.Transport.Identity;

namespace Waverless.Cli.Experiments.Clusters;

/// <summary>Child processes that run the notes application, as one node or as a cluster.</summary>
internal sealed class NotesNodes : IAsyncDisposable
{
    private readonly DataFolder _data = new(null);
    private readonly List<NodeProcess> _nodes = [];
    private readonly List<HttpMessageInvoker> _clients = [];

    private NotesNodes() { }

    /// <summary>A client for each node. It ignores the host and the port of a request.</summary>
    public IReadOnlyList<HttpMessageInvoker> Clients => _clients;

    /// <summary>
    /// Reads the total processor time and memory of all nodes. Null if the operating system does not
    /// provide these values.
    /// </summary>
    public IUsageSource? Usage =>
        ProcessUsage.IsSupported
            ? new ProcessUsage([.. _nodes.Select(node => node.ProcessId)])
            : null;

    /// <summary>Starts the nodes.</summary>
    /// <param name="network">Network of the cluster. Null to start a single node.</param>
    /// <param name="log">Receives the warnings and failures of the nodes.</param>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="ToolException">A node could not start.</exception>
    public static async Task<NotesNodes> StartAsync(
        ILimitedNetwork? network,
        ILogSink log,
        CancellationToken ct
    )
    {
        var nodes = new NotesNodes();
        try
        {
            await nodes.StartNodesAsync(network, log, ct);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    /// <summary>Changes the scheduler of all nodes.</summary>
    public Task SelectAsync(string scheduler, CancellationToken ct) =>
        Task.WhenAll(
            _nodes.Select(node => node.SendCommandAsync($"{ChildNode.Schedule} {scheduler}", ct))
        );

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        // Kill the nodes: their data is not needed, and a graceful stop of all nodes at once would
        // log warnings.
        await Task.WhenAll(_nodes.Select(node => node.KillAsync()));
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _data.Dispose();
    }

    private async Task StartNodesAsync(ILimitedNetwork? network, ILogSink log, CancellationToken ct)
    {
        var single = new NodeSettings
        {
            Url = "http://127.0.0.1:0",
            DataFolder = Path.Combine(_data.Path, "node"),
            Apps = [],
            HasNotes = true,
            IsQuiet = true,
        };
        var all = network is null ? [single] : await PlanClusterAsync(single, network, ct);
        var starts = all.Select(node => NodeProcess.StartAsync(node, log, ct)).ToList();
        await Task.WhenAll(starts.Cast<Task>())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Keep the nodes that did start, so that they are stopped even if another node failed to start.
        _nodes.AddRange(await Task.WhenAll(starts.Where(start => start.IsCompletedSuccessfully)));
        await Task.WhenAll(starts);
        _clients.AddRange(_nodes.Select(node => HttpTarget.CreateClient(EndPointOf(node.Url))));
    }

    private async Task<NodeSettings[]> PlanClusterAsync(
        NodeSettings common,
        ILimitedNetwork network,
        CancellationToken ct
    )
    {
        var file = Path.Combine(_data.Path, "cluster.yaml");
        await File.WriteAllTextAsync(file, ClusterPlan.Write(network.Addresses), ct);

        // Create the certificate authority here. Nodes create one themselves only if they use loopback
        // addresses.
        var defaults = new Hosting.WaverlessOptions();
        using var authority = await DevelopmentCluster.OpenAsync(
            Path.Combine(_data.Path, defaults.CertificateFolder),
            defaults.ClusterName,
            ct: ct
        );
        return
        [
            .. from node in Enumerable.Range(1, network.Addresses.Count)
            select network.Attach(
                common with
                {
                    ClusterFile = file,
                    NodeId = (uint)node,
                    DataFolder = $"{common.DataFolder}-{node}",
                }
            ),
        ];
    }

    private static EndPoint EndPointOf(Uri url) =>
        url.Host == "unix"
            ? new UnixDomainSocketEndPoint(Uri.UnescapeDataString(url.AbsolutePath))
            : new IPEndPoint(IPAddress.Loopback, url.Port);
}
