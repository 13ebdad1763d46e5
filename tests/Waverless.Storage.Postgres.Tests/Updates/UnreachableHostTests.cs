using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Waverless.Cluster.Leases;
using Waverless.Hosting.Cluster;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Updates;

/// <summary>A host reaches the database, but not the host that owns the partitions.</summary>
public sealed class UnreachableHostTests
{
    /// <summary>Id of the error that the health check service logs.</summary>
    private const int UnhealthyCheck = 103;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [DeepRunFact]
    [Alone]
    [ExpectsLog(
        LogId.PeerUnreachable,
        LogId.NotAdmitted,
        LogId.StandingBy,
        UnhealthyCheck,
        LogId.NodeUnreachable,
        LogId.CatalogUnreachable
    )]
    public async Task A_host_that_cannot_reach_the_owner_is_not_healthy_until_the_owner_leaves()
    {
        // The owner is registered and renews its registration, but its node never listens.
        var database = SharedServer.NewSchema();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWaverless(waverless => waverless.UsePostgres(database));
        await using var services = builder.Services.BuildServiceProvider();
        var owner = services.GetRequiredService<ISharedDatabase>().Join();
        var registry = owner.Database.Registry;
        var view = await registry.RenewAsync(isReady: true, default, Ct);
        ShardChange[] all =
        [
            .. view.Shards.Select((s, i) => new ShardChange(i, s.Epoch, owner.Self.Id)),
        ];
        await registry.AssignAsync(all, null, Ct);

        var starting = PostgresHost.StartAsync(database);
        while (!starting.IsCompleted)
        {
            view = await registry.RenewAsync(isReady: true, default, Ct);
            Assert.DoesNotContain(view.Nodes, node => node.IsReady && node.Id != owner.Self.Id);
            await Task.Delay(200, Ct);
        }

        await using var host = await starting;
        var health = await host.HealthAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains(
            $"node {owner.Self.Id} (127.0.0.1:{owner.Self.Address.Port})",
            health.Description
        );
        Assert.Contains("'Waverless:Postgres:Address'", health.Description);
        Assert.Equal(0, host.Shards);

        await registry.LeaveAsync(Ct);
        await Eventually.HoldsAsync(async () =>
            (await host.HealthAsync()).Status == HealthStatus.Healthy
        );
        Assert.True((await host.Store("shop").SetTextAsync("tea", "3", Ct)).IsCommitted);
        Assert.Equal(256, host.Shards);
    }
}
