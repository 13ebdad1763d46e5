namespace Waverless.ClusterProcesses;

/// <summary>
/// Guarantees of a cluster of processes under load. Every request must get a correct response or a
/// documented error.
/// </summary>
[Collection(OneAtATime.Name)]
public abstract class ClusterLoadContract
{
    /// <summary>Number of nodes. With one round, only two workers are disturbed.</summary>
    private static readonly int Nodes = DeepRun.Choose(3, ProcessCluster.Count);

    /// <summary>Transport between the nodes.</summary>
    protected abstract string Transport { get; }

    /// <summary>Reason why this machine does not support the transport. Null if it does.</summary>
    protected abstract string? Missing { get; }

    [DeepRunFact]
    public async Task Redeploying_under_load_fails_no_request_and_mixes_no_versions()
    {
        await using var cluster = await StartAsync(Nodes);
        var tally = new Tally();
        var (app, book) = (new VersionedApp(tally), new LedgerBook(tally));
        await app.DeployAsync(cluster.Master, 1);
        var asking = Traffic.Start([.. cluster.Nodes], tally, app.AskAsync);
        var writing = Traffic.Start([.. cluster.Nodes], tally, book.AddAsync);
        for (var version = 2; version <= Settings.Redeploys + 1; version++)
        {
            await app.DeployAsync(cluster.Nodes[version % cluster.Nodes.Count], version);
        }

        // Few deployments are over before there were enough requests.
        await asking.MoreAsync(DeepRun.Choose(500, 100));
        await Task.WhenAll(asking.StopAsync(), writing.StopAsync());
        Tell($"{Settings.Redeploys} redeploys over {Transport}: {tally}");
        tally.CheckAllResponded();
        Assert.True(tally.Answered > 500, tally.ToString());
        await book.CheckAsync(cluster);
    }

    [FullRunFact]
    [Alone]
    [ExpectsLog(Faults.Functions | Faults.Store, LogId.DeploymentFailed)]
    public async Task Killing_and_freezing_nodes_loses_no_work_and_every_request_gets_a_response()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no signals.");
        await using var cluster = await StartAsync(Nodes);
        var tally = new Tally();
        var (app, book) = (new VersionedApp(tally), new LedgerBook(tally));
        await app.DeployAsync(cluster.Master, 1);
        var asking = Traffic.Start([.. cluster.Nodes], tally, app.AskAsync);
        var writing = Traffic.Start([.. cluster.Nodes], tally, book.AddAsync);
        for (var round = 0; round < Settings.Rounds; round++)
        {
            await writing.MoreAsync(200);
            await KillAsync(cluster, cluster.Nodes[1 + (round % 3)], writing);
            await FreezeAsync(cluster, cluster.Nodes[1 + ((round + 1) % 3)], writing);
        }

        await writing.MoreAsync(200);
        await Task.WhenAll(asking.StopAsync(), writing.StopAsync());
        Tell($"{Settings.Rounds} kills and freezes over {Transport}: {tally}");
        tally.Check();
        await book.CheckAsync(cluster);
    }

    [DeepRunFact]
    public async Task A_node_joins_by_token_and_leaves_again_under_load_and_no_request_fails()
    {
        await using var cluster = await StartAsync(nodes: 3);
        var tally = new Tally();
        var (app, book) = (new VersionedApp(tally), new LedgerBook(tally));
        await app.DeployAsync(cluster.Master, 1);
        var others = cluster.Nodes.ToList();
        var asking = Traffic.Start(others, tally, app.AskAsync);
        var writing = Traffic.Start(others, tally, book.AddAsync);
        await writing.MoreAsync(200);

        var joined = await cluster.JoinAsync();
        var atJoined = Traffic.Start([joined], tally, book.AddAsync);
        var epoch = await cluster.SettleAsync(placement =>
            ProcessCluster.AppsAt(placement, joined.Id) > 0
        );
        await app.DeployAsync(joined, 2);
        await writing.MoreAsync(300);

        var left = await joined.PostAsync("leave");
        Assert.Equal("left", left.GetProperty("state").GetString());
        var after = await cluster.SettleAsync(placement =>
            ProcessCluster.AppsAt(placement, joined.Id) == 0
        );
        await writing.MoreAsync(100);
        await atJoined.StopAsync();
        await joined.KillAsync();
        cluster.Nodes.Remove(joined);
        await writing.MoreAsync(200);
        await Task.WhenAll(asking.StopAsync(), writing.StopAsync());
        Tell($"join and leave over {Transport}, maps {epoch} and {after}: {tally}");
        tally.CheckAllResponded();
        await book.CheckAsync(cluster);
    }

    private static async Task KillAsync(ProcessCluster cluster, ProcessNode node, Traffic traffic)
    {
        await node.KillAsync();
        await cluster.UntilSeenAsync(node, "out");
        await traffic.MoreAsync(50);
        await node.StartAsync();
        await cluster.UntilSeenAsync(node, "alive");
    }

    private static async Task FreezeAsync(ProcessCluster cluster, ProcessNode node, Traffic traffic)
    {
        await node.FreezeAsync();
        try
        {
            await cluster.UntilSeenAsync(node, "out");
            await traffic.MoreAsync(50);
        }
        finally
        {
            await node.ThawAsync();
        }

        await cluster.UntilSeenAsync(node, "alive");
    }

    private Task<ProcessCluster> StartAsync(int nodes)
    {
        Assert.SkipWhen(Missing is not null, Missing ?? "");
        return ProcessCluster.StartAsync(Transport, NodePlace.OnLoopback(nodes));
    }

    private static void Tell(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);
}
