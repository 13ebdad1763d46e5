using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Processes.Support;

/// <summary>
/// Two nodes of a cluster that run the same app, and can be started and stopped separately. The
/// first one holds the metadata.
/// </summary>
internal sealed class ProcessCluster : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-two-").FullName;
    private readonly Dictionary<int, IHost> _nodes = [];
    private readonly int[] _ports = [FreePort(), FreePort()];

    public ProcessCluster(AppPackage package)
    {
        NodeLog.Expect(Faults.Peers);
        foreach (var (path, content) in package.Files)
        {
            var file = Path.Combine(_folder, "apps", package.Manifest.Name, path);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllBytes(file, content.Span);
        }
    }

    /// <summary>Returns the store for the cluster's metadata, accessed through a node.</summary>
    public IKvStore Metadata(int node) => NodeOf(node).Cluster!.Metadata;

    public async Task StartAsync(int node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFakeLogging();
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["Waverless:NodeId"] = node.ToString(CultureInfo.InvariantCulture),
                ["Waverless:Transport"] = "Tcp",
                ["Waverless:CertificateFolder"] = _folder,
                ["Waverless:DataFolder"] = DataOf(node),
                ["Waverless:Nodes:1:Addr"] = $"127.0.0.1:{_ports[0]}",
                ["Waverless:Nodes:1:Spec:0"] = "meta",
                ["Waverless:Nodes:1:Spec:1"] = "master",
                ["Waverless:Nodes:1:Spec:2"] = "worker",
                ["Waverless:Nodes:2:Addr"] = $"127.0.0.1:{_ports[1]}",
                ["Waverless:Nodes:2:Spec:0"] = "worker",
            }
        );
        builder.Services.AddWaverless(waverless =>
            waverless.AddApps(Path.Combine(_folder, "apps"))
        );
        var host = builder.Build();
        _nodes.Add(node, host);
        await host.StartAsync();
    }

    public async Task StopAsync(int node)
    {
        await _nodes[node].StopAsync();
        _nodes[node].Dispose();
        _nodes.Remove(node);
    }

    /// <summary>Returns the data folder of a node.</summary>
    public string DataOf(int node) => Path.Combine(_folder, $"node-{node}");

    /// <summary>Starts the app's process on a node.</summary>
    public ValueTask WarmAsync(int node) => Loaded(node).WarmAsync(1, default);

    /// <summary>Deploys a version to both nodes through one of them.</summary>
    public Task DeployAsync(int node, AppPackage package) =>
        _nodes[node]
            .Services.GetRequiredService<Hosting.AppInstaller>()
            .InstallAsync(package, default);

    /// <summary>Calls a function through a node. It runs there if the other node is down.</summary>
    public async Task CallAsync(int node, string function)
    {
        var invoker = _nodes[node].Services.GetRequiredService<IFunctionInvoker>();
        var request = new InvocationRequest($"tested/{function}", Payload.FromText("you"));
        var result = await invoker.InvokeAsync(request);
        Assert.True(result.IsCompleted, $"{result.Status}: {result.Error}");
    }

    /// <summary>Waits until a node has logged an event with the given id.</summary>
    public Task LoggedAsync(int node, int id) =>
        Eventually.HoldsAsync(() => Task.FromResult(HasLogged(node, id)));

    public bool HasLogged(int node, int id) =>
        _nodes[node]
            .Services.GetFakeLogCollector()
            .GetSnapshot()
            .Any(log => log.Id.Id == id && log.Category?.Contains("Processes") == true);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Keys.OrderDescending().ToList())
        {
            await StopAsync(node);
        }

        Directory.Delete(_folder, recursive: true);
    }

    private Runtime.ILoadedApp Loaded(int node) =>
        NodeOf(node).Catalog.Current.Apps["tested"].Loaded;

    private Node NodeOf(int node) => _nodes[node].Services.GetRequiredService<Node>();

    private static int FreePort()
    {
        using var probe = new Socket(SocketType.Stream, ProtocolType.Tcp);
        probe.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)probe.LocalEndPoint!).Port;
    }
}
