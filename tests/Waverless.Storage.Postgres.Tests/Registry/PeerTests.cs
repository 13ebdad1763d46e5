using System.Buffers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Cluster;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Health;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Storage.Postgres.Database;
using Waverless.Transport;
using Waverless.Transport.Identity;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>Which processes a node accepts as other nodes of its cluster.</summary>
[ExpectsLog(Faults.Peers)]
public sealed class PeerTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task Hosts_of_a_database_and_of_its_copy_reject_each_other()
    {
        var (name, database) = await SharedServer.NewDatabaseAsync();
        await using var production = await PostgresHost.StartAsync(database);
        var (copyName, copy) = await SharedServer.NewDatabaseAsync();
        SharedServer.Server.Restore(SharedServer.Server.Dump(name), copyName);
        NodeLog.Expect(LogId.DatabaseRestored, LogId.TriggersPaused);
        await using var staging = await PostgresHost.StartAsync(copy);

        Assert.Equal(
            TransportErrorCode.NotTrusted,
            await ConnectAsync(Setup(staging).Identity, production)
        );
        Assert.Equal(
            TransportErrorCode.NotTrusted,
            await ConnectAsync(Setup(production).Identity, staging)
        );
    }

    /// <summary>
    /// A snapshot looks like the original, so its hosts try to reach the nodes that it lists.
    /// </summary>
    [DeepRunFact]
    [Alone]
    [ExpectsLog(LogId.RemovingNode, LogId.CatalogUnreachable)]
    public async Task A_host_on_a_snapshot_neither_writes_to_production_nor_replaces_its_hosts()
    {
        var (name, database) = await SharedServer.NewDatabaseAsync();
        await using var production = await PostgresHost.StartAsync(database);
        await production.Store("shop").SetTextAsync("tea", "real", Ct);
        var (copyName, copy) = await SharedServer.NewDatabaseAsync();
        SharedServer.Server.Restore(SharedServer.Server.Dump(name), copyName);
        await SqlDatabase.RunAsync(
            copy,
            "DELETE FROM wv_record WHERE partition = 0 AND key = 'origin'"
        );
        await using var second = await PostgresHost.StartAsync(database);
        await using var staging = await PostgresHost.StartAsync(copy);
        Assert.Equal(second.Node.Id, staging.Node.Id);

        Assert.True((await staging.Store("shop").SetTextAsync("tea", "test", Ct)).IsCommitted);
        Assert.Equal("real", await second.Store("shop").GetTextAsync("tea", Ct));
        Assert.Equal("test", await staging.Store("shop").GetTextAsync("tea", Ct));
        Assert.False(second.Node.Cluster!.Members.IsReplaced);
    }

    [Fact]
    public async Task An_unregistered_process_is_rejected_despite_a_format_1_authority_certificate()
    {
        var database = SharedServer.NewSchema();
        await (await PostgresHost.StartAsync(database)).DisposeAsync();
        using var authority = ClusterAuthority.FromPem(
            await FormatTests.MakeFirstFormatAsync(database)
        );
        await using var host = await PostgresHost.StartAsync(database);
        foreach (var id in (uint[])[1, host.Node.Id.Value, 99])
        {
            Assert.Equal(
                TransportErrorCode.NotTrusted,
                await ConnectAsync(authority.Issue("waverless", new(id)), host)
            );
        }
    }

    [Fact]
    [ExpectsLog(LogId.Evicted, LogId.CatalogUnreachable)]
    public async Task A_host_whose_id_was_reassigned_fails_liveness_and_does_not_unregister_the_id()
    {
        var database = SharedServer.NewSchema();
        await using (var host = await PostgresHost.StartAsync(database))
        {
            await SqlDatabase.RunAsync(
                database,
                "UPDATE wv_record SET value = 'other' WHERE partition = 0 AND key = 'node/1/certificate'"
            );
            Assert.Contains(
                "Restart it",
                await WaitUntilNotLiveAsync(host),
                StringComparison.Ordinal
            );
            await Eventually.HoldsAsync(() =>
                Task.FromResult(!host.Node.Cluster!.Owners.IsServed(new PartitionId("shop", 0)))
            );
        }

        Assert.Equal(true, await SqlDatabase.RunAsync(database, "SELECT present FROM wv_node"));
    }

    [DeepRunFact]
    [Alone]
    [ExpectsLog(LogId.Evicted, LogId.RemovingNode, LogId.CatalogUnreachable)]
    public async Task Other_hosts_take_the_partitions_of_a_replaced_host()
    {
        var database = SharedServer.NewSchema();
        await using var replaced = await PostgresHost.StartAsync(database);
        await replaced.Store("shop").SetTextAsync("tea", "3", Ct);
        await using var other = await PostgresHost.StartAsync(database);
        replaced.Node.Cluster!.Leases!.Evict(DataAlert.IdTaken(replaced.Node.Id));
        await Eventually.HoldsAsync(() => other.Shards == 256);
        Assert.Equal("3", await other.Store("shop").GetTextAsync("tea", Ct));
    }

    [Fact]
    public async Task A_host_gets_a_free_id_although_the_sequence_is_behind()
    {
        var database = SharedServer.NewSchema();
        await (await PostgresHost.StartAsync(database)).DisposeAsync();
        await SqlDatabase.RunAsync(database, "ALTER TABLE wv_node ALTER node RESTART");
        await using var host = await PostgresHost.StartAsync(database);
        Assert.Equal(new NodeId(2), host.Node.Id);
    }

    [Fact]
    public async Task A_renewal_after_leaving_throws_and_does_not_register_the_node_again()
    {
        var database = SharedServer.NewSchema();
        await using var host = await PostgresHost.StartAsync(database);
        var registry = host.Services.GetRequiredService<ISharedDatabase>().Join().Database.Registry;
        NodeLog.Expect(LogId.DatabaseUnreachable);
        await registry.LeaveAsync(Ct);
        await Assert.ThrowsAsync<StorageException>(() => registry.RenewAsync(true, default, Ct));
        Assert.Equal(false, await SqlDatabase.RunAsync(database, "SELECT present FROM wv_node"));
    }

    /// <summary>Waits until a host fails its liveness check, and returns the reason.</summary>
    internal static async Task<string?> WaitUntilNotLiveAsync(PostgresHost host)
    {
        Task<HealthCheckResult> CheckAsync() =>
            new NodeLiveCheck(host.Node, new(null)).CheckHealthAsync(new(), Ct);
        await Eventually.HoldsAsync(async () =>
            (await CheckAsync()).Status == HealthStatus.Unhealthy
        );
        return (await CheckAsync()).Description;
    }

    private static ClusterSetup Setup(PostgresHost host) =>
        host.Services.GetRequiredService<ClusterSetup>();

    /// <summary>Sends a request of an unknown kind, without checking the host. Returns the error.</summary>
    private static async Task<TransportErrorCode?> ConnectAsync(
        NodeIdentity identity,
        PostgresHost to
    )
    {
        var deadlines = new ClusterDeadlines(TestDeadlines.Scale);
        await using var transport = ClusterTransport.Create(
            new TransportOptions
            {
                Identity = new NodeIdentity(identity.Certificate, identity.Authority),
                Limits = new()
                {
                    HandshakeTimeout = deadlines.HandshakeTimeout,
                    DeadAfter = deadlines.PeerTimeout,
                },
            }
        );
        await transport.ListenAsync(new Cluster.Peers.PeerRequests(), Ct);
        using var reply = await transport.SendAsync(
            Setup(to).Self.Address,
            new TransportMessage(ushort.MaxValue, ReadOnlySequence<byte>.Empty),
            Ct
        );
        return reply.Error?.Code;
    }
}
