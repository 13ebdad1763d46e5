using System.Text.Json.Nodes;

namespace Waverless.ClusterProcesses;

/// <summary>
/// Hosts that share a database lose nothing when any of them, or the primary server, is killed
/// under load.
/// </summary>
[Collection(OneAtATime.Name)]
[ExpectsLog(Faults.Database | Faults.Functions | Faults.Store)]
public sealed class PostgresClusterTests
{
    [DeepRunFact]
    [Alone]
    public async Task Killing_hosts_loses_no_data_and_duplicates_no_effect()
    {
        DisposableHosts.Demand();
        using var server = PostgresServer.Start();
        await using var hosts = await DisposableHosts.StartAsync(server.ConnectionString, 3);
        var tally = new Tally();
        var book = new LedgerBook(tally);
        var writing = Traffic.Start([.. hosts.Nodes], tally, book.AddAsync);
        for (var round = 0; round < Settings.Kills; round++)
        {
            await writing.MoreAsync(200);
            await hosts.KillAsync(hosts.Nodes[0]);
            var after = await DisposableHosts.UntilWritableAsync(hosts.Nodes[0]);
            Tell($"all keys served again after {after.TotalSeconds:0.0} s");
            await hosts.AddAsync();
            await writing.StopAsync();
            writing = Traffic.Start([.. hosts.Nodes], tally, book.AddAsync);
        }

        await writing.MoreAsync(200);
        await writing.StopAsync();
        Tell($"{tally}");
        tally.Check();
        await book.CheckAsync(hosts.Nodes);
    }

    [DeepRunFact]
    [Alone]
    public async Task Killing_owners_and_followers_during_updates_loses_no_data()
    {
        DisposableHosts.Demand();
        using var server = PostgresServer.Start();
        await using var hosts = await DisposableHosts.StartAsync(
            server.ConnectionString,
            2,
            "--Waverless:Postgres:UseFollowers=true",
            "--Logging:LogLevel:Waverless.Cluster.Leases=Information"
        );
        var tally = new Tally();
        var book = new LedgerBook(tally);
        for (var round = 0; round < Settings.Kills; round++)
        {
            // The ballast also causes checkpoints, which must keep the entries of the followers.
            var writing = Traffic.Start([.. hosts.Nodes], tally, book.AddAsync);
            var added = await hosts.AddAsync($"--Waverless:CodeVersion={round}");
            for (var ledger = 0; ledger < LedgerBook.Ledgers; ledger++)
            {
                await Eventually.HoldsAsync(async () =>
                {
                    using var response = await added.Http.PostAsync(
                        $"/ballast/ledger{ledger}",
                        null
                    );
                    return response.IsSuccessStatusCode;
                });
            }

            await Eventually.HoldsAsync(() =>
                hosts.Nodes.Exists(node =>
                    node.Output.Contains("The node follows", StringComparison.Ordinal)
                )
            );
            await writing.MoreAsync(100);
            await hosts.KillAsync(round % 2 == 0 ? added : hosts.Nodes[0]);
            await DisposableHosts.UntilWritableAsync(hosts.Nodes[0]);
            await writing.MoreAsync(100);
            await writing.StopAsync();
        }

        Tell($"{tally}");
        tally.Check();
        await book.CheckAsync(hosts.Nodes);
    }

    [DeepRunFact]
    [Alone]
    public async Task A_host_that_was_frozen_serves_no_outdated_data()
    {
        DisposableHosts.Demand();
        using var server = PostgresServer.Start();
        await using var hosts = await DisposableHosts.StartAsync(server.ConnectionString, 3);
        var tally = new Tally();
        var book = new LedgerBook(tally);
        var frozen = hosts.Nodes[0];
        var writing = Traffic.Start([.. hosts.Nodes.Skip(1)], tally, book.AddAsync);
        await writing.MoreAsync(200);
        await frozen.FreezeAsync();
        try
        {
            await Task.Delay(TimeSpan.FromSeconds(15));
            await writing.MoreAsync(200);
        }
        finally
        {
            await frozen.ThawAsync();
        }

        var atFrozen = Traffic.Start([frozen], tally, book.AddAsync);
        await writing.MoreAsync(200);
        await Task.WhenAll(writing.StopAsync(), atFrozen.StopAsync());
        Tell($"{tally}");
        tally.Check();
        await book.CheckAsync(hosts.Nodes);
    }

    [DeepRunFact]
    [Alone]
    [ExpectsLog(LogId.DeploymentFailed)]
    public async Task Deployment_works_after_the_first_host_is_killed()
    {
        DisposableHosts.Demand();
        using var server = PostgresServer.Start();
        await using var hosts = await DisposableHosts.StartAsync(server.ConnectionString, 3);
        var tally = new Tally();
        var app = new VersionedApp(tally);
        await app.DeployAsync(hosts.Nodes[1], 1);
        var placement = await hosts.Nodes[0].GetAsync("placement");
        var keeper = placement.GetProperty("metadata").GetInt32();
        var views = await Task.WhenAll(hosts.Nodes.Select(node => node.GetAsync("members")));
        var owner = Array.FindIndex(views, view => view.GetProperty("self").GetInt32() == keeper);
        await hosts.KillAsync(hosts.Nodes[owner]);
        await DisposableHosts.UntilWritableAsync(hosts.Nodes[0]);
        await app.DeployAsync(hosts.Nodes[0], 2);

        // After the takeover, the counts lack nothing.
        await Eventually.HoldsAsync(async () =>
            JsonNode.Parse(
                await hosts.Nodes[0].Http.GetStringAsync("/_waverless/api/v1/counts/jobs")
            )!["silent"]
                is null
        );
        var added = await hosts.AddAsync();
        await app.AskAsync(added);
        tally.CheckAllResponded();
    }

    [DeepRunFact]
    [Alone]
    public async Task Failover_to_a_synchronous_standby_loses_no_data()
    {
        DisposableHosts.Demand();
        using var server = PostgresServer.Start("wal_level=replica");
        using var standby = server.StartStandby("standby");
        server.Stop("fast");
        server.StartAgain("synchronous_standby_names=standby");
        var database =
            $"Host={server.Folder}:{server.Port},{standby.Folder}:{standby.Port};Username=postgres;"
            + "Database=postgres";
        await using var hosts = await DisposableHosts.StartAsync(database, 2);
        var tally = new Tally();
        var book = new LedgerBook(tally);
        var writing = Traffic.Start([.. hosts.Nodes], tally, book.AddAsync);
        await writing.MoreAsync(200);
        server.Stop();
        standby.Promote();
        await writing.MoreAsync(300);
        await writing.StopAsync();
        Tell($"{tally}");
        tally.Check();
        await book.CheckAsync(hosts.Nodes);
    }

    [DeepRunFact]
    [Alone]
    [ExpectsLog(LogId.CommitsLost, LogId.DatabaseHistoryLost)]
    public async Task Promoting_a_lagging_standby_logs_the_lost_commits_and_keeps_data_consistent()
    {
        DisposableHosts.Demand();
        using var server = PostgresServer.Start("wal_level=replica");
        using var standby = server.StartStandby("standby");
        var database =
            $"Host={server.Folder}:{server.Port},{standby.Folder}:{standby.Port};Username=postgres;"
            + "Database=postgres";
        await using var hosts = await DisposableHosts.StartAsync(database, 2);
        var tally = new Tally();
        var book = new LedgerBook(tally);
        var writing = Traffic.Start([.. hosts.Nodes], tally, book.AddAsync);
        await writing.MoreAsync(200);
        standby.Stop();
        await writing.MoreAsync(200);
        server.Stop();
        standby.StartAgain();
        standby.Promote();
        await writing.MoreAsync(300);
        await writing.StopAsync();
        Tell($"{tally}");
        tally.Check();
        var lost = await book.CheckAsync(hosts.Nodes, mayLose: true);
        Tell($"{lost} acknowledged requests are lost");
        Assert.True(lost > 0);
        Assert.Contains(
            hosts.Nodes,
            node => node.Output.Contains("has lost acknowledged commits", StringComparison.Ordinal)
        );
    }

    private static void Tell(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);
}
