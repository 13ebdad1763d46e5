using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>Connects the entity tables to the host's lifetime and services.</summary>
internal sealed class EntityTableService : IEntityTables, IHostedService
{
    // Null in a test host, and at design time.
    private readonly PostgresCluster? _cluster;
    private readonly HostStop _stop;
    private readonly DeferredStart _start;

    public EntityTableService(IServiceProvider services)
    {
        _start = services.GetRequiredService<DeferredStart>();
        _stop = services.GetRequiredService<HostStop>();
        _cluster = services.GetService<ISharedDatabase>() as PostgresCluster;
        if (
            _cluster is null
            && services.GetService<NodeProbe>() is null
            && !DesignTime.IsOn(services)
        )
        {
            var table = services.GetRequiredService<EntityTable>();
            throw new InvalidOperationException(
                $"AddEntityTable<{table.Kind.Name}>(\"{table.App}\") needs PostgreSQL. Call UsePostgres, "
                    + "or remove the table."
            );
        }
    }

    public async Task CatchUpAsync(CancellationToken ct = default)
    {
        _cluster?.Join();
        await _start.ResumeAsync().WaitAsync(ct).ConfigureAwait(false);
        await (_cluster?.Followers!.CatchUpAsync(ct) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _start.WhenJoined(() => _cluster?.Followers!.StartWhenReady());
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) =>
        _stop.FlushLastAsync(
            ct => _cluster?.Followers?.FlushAsync(ct) ?? Task.CompletedTask,
            cancellationToken
        );
}
