using System.Text.Json;
using Waverless.SampleProcesses;
using Waverless.Transport.Identity;

namespace Waverless.ClusterProcesses;

/// <summary>A cluster of one master and three workers, each in its own process.</summary>
internal sealed class ProcessCluster : IAsyncDisposable
{
    public const int Count = 4;

    /// <summary>API key for the management API, also from other addresses.</summary>
    public const string ApiKey = "test-key";

    private readonly TemporaryFolder _folder = new();
    private readonly string[] _settings;

    private ProcessCluster(string transport, IReadOnlyList<NodePlace> places, string[] settings)
    {
        _settings = [$"--ApiKey={ApiKey}", $"--Waverless:Transport={transport}", .. settings];
        List<string> shared =
        [
            .. _settings,
            $"--Waverless:CertificateFolder={Certificates}",
            "--Waverless:Nodes:1:Spec:1=meta",
            $"--Waverless:JoinPort={FreePorts.Find()}",
        ];
        foreach (var place in places)
        {
            var node = $"--Waverless:Nodes:{place.Id}:";
            shared.Add($"{node}Addr={place.Host}:{place.Port}");
            shared.Add($"{node}Spec:0={(place.Id == 1 ? "master" : "worker")}");
        }

        foreach (var place in places)
        {
            string[] own =
            [
                $"--Waverless:NodeId={place.Id}",
                $"--Waverless:DataFolder={Path.Combine(_folder.Path, $"node-{place.Id}")}",
            ];
            Nodes.Add(new ProcessNode(place, [.. shared, .. own]));
        }
    }

    /// <summary>The nodes in the order of their ids.</summary>
    public List<ProcessNode> Nodes { get; } = [];

    public ProcessNode Master => Nodes[0];

    private string Certificates => Path.Combine(_folder.Path, "certificates");

    public static async Task<ProcessCluster> StartAsync(
        string transport,
        IReadOnlyList<NodePlace>? places = null,
        params string[] settings
    )
    {
        NodeLog.Expect(Faults.Peers);
        var cluster = new ProcessCluster(
            transport,
            places ?? NodePlace.OnLoopback(Count),
            settings
        );
        try
        {
            // Creates the certificates here, because nodes do that themselves only on the loopback
            // address.
            using (
                await DevelopmentCluster.OpenAsync(
                    cluster.Certificates,
                    "waverless",
                    TimeProvider.System
                )
            ) { }

            await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a new host that joins by a token.</summary>
    public async Task<ProcessNode> JoinAsync()
    {
        var node = await InviteAsync();
        await node.StartAsync();
        return node;
    }

    /// <summary>Creates a new host with a token, without starting it.</summary>
    public async Task<ProcessNode> InviteAsync()
    {
        var invitation = await Master.PostAsync("tokens");
        var id = invitation.GetProperty("node").GetInt32();
        var folder = Path.Combine(_folder.Path, $"node-{id}");
        var port = FreePorts.Find();
        var node = new ProcessNode(
            new NodePlace(id, "127.0.0.1", port),
            [
                .. _settings,
                $"--Waverless:DataFolder={folder}",
                $"--Waverless:CertificateFolder={Path.Combine(folder, "certificates")}",
                $"--Waverless:Join:Address={invitation.GetProperty("address").GetString()}",
                $"--Waverless:Join:Token={invitation.GetProperty("token").GetString()}",
                $"--Waverless:Join:Node:Addr=127.0.0.1:{port}",
                "--Waverless:Join:Node:Spec:0=worker",
            ]
        );
        Nodes.Add(node);
        return node;
    }

    /// <summary>
    /// Waits until all shards are at their target nodes. Returns the number of moves.
    /// </summary>
    public async Task<int> SettleAsync(Func<JsonElement, bool> isReached)
    {
        var settled = await Eventually.ReadAsync(
            () => Master.GetAsync("placement"),
            placement => placement.GetProperty("due").GetInt32() == 0 && isReached(placement)
        );
        return settled.GetProperty("epoch").GetInt32();
    }

    /// <summary>Returns the number of partitions that a node owns.</summary>
    public static int AppsAt(JsonElement placement, int node) =>
        placement
            .GetProperty("nodes")
            .EnumerateArray()
            .Where(entry => entry.GetProperty("node").GetInt32() == node)
            .Sum(entry => entry.GetProperty("partitions").GetArrayLength());

    /// <summary>Waits until the master assigns a state to a node.</summary>
    public async Task UntilSeenAsync(ProcessNode node, string state)
    {
        await Eventually.HoldsAsync(async () => await Master.StateOfAsync(node) == state);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
        {
            await node.DisposeAsync();
        }

        _folder.Dispose();
    }
}
