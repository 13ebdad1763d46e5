using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Storage.Logs;
using Waverless.Storage.Postgres.Transfer;

namespace Waverless.Storage.Postgres;

/// <summary>Hosts with the same connection string form a cluster.</summary>
[ExpectsLog(Faults.Peers)]
public sealed class ClusterTests
{
    private const int Apps = 12;
    private static readonly byte[] Large = new byte[512 * 1024];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_host_without_a_data_folder_keeps_its_data_across_a_restart()
    {
        var database = SharedServer.NewSchema();
        await using (var first = await PostgresHost.StartAsync(database))
        {
            var result = await first.Store("shop").SetAsync("tea", "3"u8.ToArray(), Ct);
            Assert.True(result.IsCommitted, result.Reason);
        }

        await using var second = await PostgresHost.StartAsync(database);
        Assert.Equal("3", await second.Store("shop").GetTextAsync("tea", Ct));
    }

    [Fact]
    public async Task A_deleted_key_stays_deleted_after_a_checkpoint()
    {
        var database = SharedServer.NewSchema();
        await using (var first = await PostgresHost.StartAsync(database))
        {
            var store = first.Store("shop");
            await store.SetTextAsync("tea", "3", Ct);
            await store.DeleteAsync("tea", Ct);
            for (var bytes = 0L; bytes <= PartitionCheckpoint.LogBytesMax; bytes += Large.Length)
            {
                await store.SetAsync("large", Large, Ct);
            }

            await SqlDatabase.WaitForCheckpointAsync(database, "shop");
        }

        await using var second = await PostgresHost.StartAsync(database);
        Assert.Null(await second.Store("shop").GetTextAsync("tea", Ct));
    }

    /// <summary>
    /// The first checkpoint of a host must contain the entries that the host has loaded from the
    /// log.
    /// </summary>
    [FullRunFact]
    public async Task Data_survives_checkpoints_of_several_hosts()
    {
        var database = SharedServer.NewSchema();
        await using (var first = await PostgresHost.StartAsync(database))
        {
            var store = first.Store("shop");
            await store.SetTextAsync("kept", "1", Ct);
            await store.SetTextAsync("deleted", "1", Ct);
            await store.DeleteAsync("deleted", Ct);
        }

        await using (var second = await PostgresHost.StartAsync(database))
        {
            var large = new byte[512 * 1024];
            for (var bytes = 0L; bytes <= PartitionCheckpoint.LogBytesMax; bytes += large.Length)
            {
                await second.Store("shop").SetAsync("large", large, Ct);
            }

            await SqlDatabase.WaitForCheckpointAsync(database, "shop");
        }

        await using var third = await PostgresHost.StartAsync(database);
        Assert.Equal("1", await third.Store("shop").GetTextAsync("kept", Ct));
        Assert.Null(await third.Store("shop").GetTextAsync("deleted", Ct));
    }

    [Fact]
    public async Task A_second_host_takes_over_some_shards_and_both_hosts_serve_all_data()
    {
        var database = SharedServer.NewSchema();
        await using var first = await PostgresHost.StartAsync(database);
        for (var i = 0; i < 20; i++)
        {
            var result = await first.Store($"app{i}").SetAsync("k", "v"u8.ToArray(), Ct);
            Assert.True(result.IsCommitted, result.Reason);
        }

        await using var second = await PostgresHost.StartAsync(database);
        await Eventually.HoldsAsync(() =>
            second.Shards > 64 && first.Shards + second.Shards == 256
        );
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal("v", await first.Store($"app{i}").GetTextAsync("k", Ct));
            Assert.Equal("v", await second.Store($"app{i}").GetTextAsync("k", Ct));
            var result = await first.Store($"app{i}").SetAsync("k", "w"u8.ToArray(), Ct);
            Assert.True(result.IsCommitted, result.Reason);
            Assert.Equal("w", await second.Store($"app{i}").GetTextAsync("k", Ct));
        }
    }

    /// <summary>
    /// For example after the machine was suspended for days, or the database was restored.
    /// </summary>
    [FullRunFact]
    public async Task A_host_registers_again_if_its_registration_is_deleted()
    {
        var database = SharedServer.NewSchema();
        await using var host = await PostgresHost.StartAsync(database);
        await host.Store("shop").SetTextAsync("tea", "3", Ct);
        await SqlDatabase.RunAsync(database, "DELETE FROM wv_node");
        await Eventually.HoldsAsync(async () =>
            await SqlDatabase.CountAsync(database, "wv_node") != 0
        );

        Assert.Equal("3", await host.Store("shop").GetTextAsync("tea", Ct));
    }

    /// <summary>
    /// The host sees itself as the owner before and after, but its copy may be outdated.
    /// </summary>
    [Fact]
    public async Task A_shard_that_was_lost_and_reacquired_is_reloaded()
    {
        var database = SharedServer.NewSchema();
        await using var host = await PostgresHost.StartAsync(database);
        await host.Store("shop").SetTextAsync("tea", "3", Ct);
        const string epochsOf = "SELECT sum(epoch)::bigint FROM wv_partition";
        var epochs = await SqlDatabase.RunAsync(database, epochsOf);
        await SqlDatabase.RunAsync(
            database,
            "UPDATE wv_shard SET epoch = epoch + 2; UPDATE wv_cluster SET version = version + 2"
        );
        await Eventually.HoldsAsync(async () =>
            !Equals(await SqlDatabase.RunAsync(database, epochsOf), epochs)
        );

        Assert.Equal("3", await host.Store("shop").GetTextAsync("tea", Ct));
    }

    [FullRunFact]
    public async Task Adding_and_stopping_hosts_loses_no_data()
    {
        var database = SharedServer.NewSchema();
        var hosts = new List<PostgresHost> { await PostgresHost.StartAsync(database) };
        await WriteAsync(hosts[0], "1");
        hosts.Add(await PostgresHost.StartAsync(database));
        hosts.Add(await PostgresHost.StartAsync(database));
        await Eventually.HoldsAsync(() => hosts.TrueForAll(host => host.Shards > 30));
        await WriteAsync(hosts[2], "2");
        await hosts[0].DisposeAsync();
        await hosts[1].DisposeAsync();
        await using var last = hosts[2];
        for (var i = 0; i < Apps; i++)
        {
            Assert.Equal("2", await last.Store($"app{i}").GetTextAsync("k", Ct));
        }

        Assert.Equal(256, last.Shards);
    }

    [Fact]
    public async Task A_single_node_moves_to_the_database_and_back_with_its_revisions()
    {
        var database = SharedServer.NewSchema();
        var folder = Directory.CreateTempSubdirectory("waverless-attach-");
        try
        {
            var before = Path.Combine(folder.FullName, "before");
            var after = Path.Combine(folder.FullName, "after");
            ulong number;
            await using (var single = await PostgresHost.StartSingleAsync(before))
            {
                await WriteAsync(single, "1");
                number = (await single.Store("app0").GetAsync("k", Ct))!.Value.Number;
            }

            var attached = await WaverlessPostgres.AttachAsync(before, database, Ct);
            Assert.Equal(Apps, attached.Partitions);
            await using (var host = await PostgresHost.StartAsync(database))
            {
                Assert.Equal(number, (await host.Store("app0").GetAsync("k", Ct))!.Value.Number);
                await WriteAsync(host, "2");
                var inUse = await Assert.ThrowsAsync<StorageException>(() =>
                    WaverlessPostgres.DetachAsync(database, after, Ct)
                );
                Assert.Contains("Stop them first", inUse.Message, StringComparison.Ordinal);
            }

            var again = await Assert.ThrowsAsync<StorageException>(() =>
                WaverlessPostgres.AttachAsync(before, database, Ct)
            );
            Assert.Contains(
                "already contains a cluster's data",
                again.Message,
                StringComparison.Ordinal
            );
            await WaverlessPostgres.DetachAsync(database, after, Ct);
            await using var back = await PostgresHost.StartSingleAsync(after);
            for (var i = 0; i < Apps; i++)
            {
                Assert.Equal("2", await back.Store($"app{i}").GetTextAsync("k", Ct));
            }

            await WriteAsync(back, "3");
            Assert.True((await back.Store("app0").GetAsync("k", Ct))!.Value.Number > number + 1);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [FullRunFact]
    public async Task A_drained_host_hands_over_all_its_shards_while_still_running()
    {
        var database = SharedServer.NewSchema();
        await using var first = await PostgresHost.StartAsync(database);
        var nodes = first.Services.GetRequiredService<IClusterNodes>();
        var last = await Assert.ThrowsAsync<ClusterChangeException>(() => nodes.LeaveAsync(ct: Ct));
        Assert.Equal(ClusterChangeError.LastWorker, last.Error);
        var token = await Assert.ThrowsAsync<ClusterChangeException>(() =>
            nodes.InviteAsync(ct: Ct)
        );
        Assert.Contains("without a token", token.Message, StringComparison.Ordinal);
        await using var second = await PostgresHost.StartAsync(database);
        await Eventually.HoldsAsync(() => second.Shards > 64);
        await nodes.LeaveAsync(second.Node.Id, Ct);
        await Eventually.HoldsAsync(() => second.Shards == 0 && first.Shards == 256);
        await WriteAsync(first, "1");
    }

    [DeepRunFact]
    public async Task The_data_of_a_removed_app_is_kept_or_stays_deleted_when_hosts_are_replaced()
    {
        var database = SharedServer.NewSchema();
        var source = AppSource.FromFolder(Path.Combine(AppContext.BaseDirectory, "fn2"));
        ulong last;
        await using (var first = await PostgresHost.StartAsync(database))
        {
            await AppsOf(first).DeployAsync("shop", source, Ct);
            await AppsOf(first).DeployAsync("kept", source, Ct);
            await first.Store("kept").SetTextAsync("tea", "4", Ct);
            for (var bytes = 0L; bytes <= PartitionCheckpoint.LogBytesMax; bytes += Large.Length)
            {
                await first.Store("shop").SetAsync("large", Large, Ct);
            }

            await SqlDatabase.WaitForCheckpointAsync(database, "shop");
            last = (await first.Store("shop").SetTextAsync("tea", "3", Ct)).Revision.Number;
            await using var second = await PostgresHost.StartAsync(database);
            Assert.True(await AppsOf(second).RemoveAsync("shop", AppDataPolicy.Delete, Ct));
            Assert.True(await AppsOf(first).RemoveAsync("kept", ct: Ct));
        }

        var folder = Directory.CreateTempSubdirectory("waverless-detach-");
        try
        {
            await WaverlessPostgres.DetachAsync(database, folder.FullName, Ct);
            var other = SharedServer.NewSchema();
            var refused = await Assert.ThrowsAsync<StorageException>(() =>
                WaverlessPostgres.AttachAsync(folder.FullName, other, Ct)
            );
            Assert.Contains("removed app 'kept'", refused.Message, StringComparison.Ordinal);
            await using (var single = await PostgresHost.StartSingleAsync(folder.FullName))
            {
                Assert.Equal(AppState.Removed, (await AppsOf(single).FindAsync("kept", Ct))!.State);
                await AppsOf(single).DeployAsync("kept", source, Ct);
            }

            await WaverlessPostgres.AttachAsync(folder.FullName, other, Ct);
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        await using var third = await PostgresHost.StartAsync(database);
        Assert.Equal(
            [("kept", AppState.Removed)],
            (await AppsOf(third).ListAsync(Ct)).Select(app => (app.Name, app.State))
        );
        await AppsOf(third).DeployAsync("shop", source, Ct);
        await AppsOf(third).DeployAsync("kept", source, Ct);
        Assert.Equal("4", await third.Store("kept").GetTextAsync("tea", Ct));
        Assert.Empty((await third.Store("shop").ScanAsync(KvRange.Prefix(""), 0, Ct)).Entries);
        Assert.True(
            (await third.Store("shop").SetTextAsync("tea", "5", Ct)).Revision.Number > last
        );

        static IApps AppsOf(PostgresHost host) => host.Services.GetRequiredService<IApps>();
    }

    [DeepRunFact]
    public async Task A_rollback_returns_all_nodes_from_an_upload_to_the_app_of_their_hosts()
    {
        var database = SharedServer.NewSchema();
        await using var first = await StartAsync();
        await using var second = await StartAsync();
        var (apps, own) = (first.Services.GetRequiredService<IApps>(), HashOn(first));
        var source = AppSource.FromFolder(Path.Combine(AppContext.BaseDirectory, "fn2"));
        var uploaded = await apps.DeployAsync("hello", source, Ct);

        Assert.Equal(own, await apps.RollBackAsync("hello", ct: Ct));

        await using var third = await StartAsync();
        await Eventually.HoldsAsync(() =>
            new[] { first, second, third }.All(host => HashOn(host) == own)
        );
        Assert.Equal(uploaded, await apps.RollBackAsync("hello", ct: Ct));
        Assert.Equal(own, await apps.RollBackAsync("hello", ct: Ct));

        Task<PostgresHost> StartAsync() =>
            PostgresHost.StartAsync(
                database,
                waverless => waverless.AddFunction("hello/greet", () => "hi")
            );

        static string HashOn(PostgresHost host) =>
            host.Services.GetRequiredService<Node>().Catalog.Current.Apps["hello"].Version.Hash;
    }

    private static async Task WriteAsync(PostgresHost host, string value)
    {
        for (var i = 0; i < Apps; i++)
        {
            var result = await host.Store($"app{i}").SetTextAsync("k", value, Ct);
            Assert.True(result.IsCommitted, result.Reason);
        }
    }
}
