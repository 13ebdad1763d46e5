using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Waverless.Cluster.Leases;
using Waverless.Concurrency;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Registers a host as a node of the cluster whose data is in the tables of a context.</summary>
internal sealed class ContextCluster(StorageSettings settings, IServiceProvider services)
    : DatabaseCluster(settings, "Waverless.EntityFrameworkCore", services)
{
    private readonly IServiceProvider _services = services;
    private readonly string _contentRoot =
        services.GetService<IHostEnvironment>()?.ContentRootPath ?? Directory.GetCurrentDirectory();
    private readonly string _dataFolder =
        services.GetRequiredService<IOptions<WaverlessOptions>>().Value.DataFolder
        ?? WaverlessOptions.DataFolderDefault;

    private readonly BackgroundHealth _health = services.GetRequiredService<BackgroundHealth>();
    private OutboxDatabase? _outbox;
    private StorageDatabase? _database;
    private IRowAppender? _appender;

    /// <summary>Returns the host in the data source of any driver, such as <c>tcp:db,1433</c>.</summary>
    public static string HostOf(string dataSource)
    {
        var address = dataSource.StartsWith("tcp:", StringComparison.OrdinalIgnoreCase)
            ? dataSource[4..].Replace("//", "", StringComparison.Ordinal)
            : dataSource;
        var host = address.Split(',', ':', '\\', '/')[0].Trim();
        return host is "." or "(local)" or "(localdb)" ? "" : host;
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await ((_appender as IAsyncDisposable)?.DisposeAsync() ?? default);
        await (_database?.DisposeAsync() ?? default);
    }

    // The context can need services of the node, so it is created only when the node joins.
    protected override void ResolveServices() =>
        _outbox = _services.GetRequiredService<OutboxDatabase>();

    protected override async Task<SharedCluster> RegisterAsync()
    {
        var database = _database ??= new(_outbox!, Deadlines);
        var start = new ClusterStart(database, Time);
        var (cluster, isNew) = await start.OpenAsync(ConfiguredName);
        if (isNew)
        {
            Log.Created(Logger, cluster.Name, database.Name);
        }

        await AttachAsync(database, start, cluster);
        if (settings.Restored > cluster.Restore && await start.MarkRestoredAsync(settings.Restored))
        {
            Log.Restored(Logger, database.Name);
        }

        var source = await database.Control.ReadAsync(
            session => Task.FromResult(session.On.Connection.DataSource),
            default
        );
        if (database.IsSqlite && !File.Exists(source))
        {
            throw new ClusterSetupException(
                $"The database of '{database.Name}' is in memory. UseDbContextStorage needs a "
                    + "file. In a test, call AddWaverlessIntegrationTesting()."
            );
        }

        var node = await DescribeAsync(
            StorageSettings.Section,
            database.IsSqlite ? "" : HostOf(source)
        );
        var own = await start.RegisterAsync(node);
        var nodes = await database.Control.ReadAsync(NodeRows.ListAsync, default);
        _appender = database.IsSqlite
            ? new SqliteAppender(database, new(source), own.Self.Id, _health, Logger)
            : new ServerAppender(database, own.Self.Id, Time, Logger);
        return new SharedCluster
        {
            Database = new ClusterDatabase
            {
                Registry = new TableRegistry(database, own, Time),
                Log = new TableLog(database, _appender, own.Self.Id),
                Lease = CreateLease(),
                Section = StorageSettings.Section,
                Failures = new TableFailures(database),
                Restore = own.Cluster.Restore,
                BalancesLoad = settings.BalanceLoad,
            },
            Self = own.Self,
            PortReservation = PortReservation,
            Nodes = [.. nodes.Select(other => other.Node), own.Self],
            Identity = own.Identity.WithRegistry(new NodeRows(database)),
        };
    }

    /// <summary>Moves the configured folder, and throws if the host would leave another one behind.</summary>
    private async Task AttachAsync(StorageDatabase database, ClusterStart start, ClusterRow cluster)
    {
        if (!string.IsNullOrEmpty(settings.Attach))
        {
            var folder = Path.GetFullPath(settings.Attach, _contentRoot);
            await new FolderAttachment(database, folder, Logger).RunAsync(cluster);
        }

        FolderAttachment.RequireNoStore(Path.GetFullPath(_dataFolder, _contentRoot));
        if (cluster is not { LastNode: 0, Attached: 0 } || !string.IsNullOrEmpty(settings.Attach))
        {
            return;
        }

        // A host that starts at the same time registers the cluster's own store, but only after its node.
        var refusal = await FolderAttachment.FindRegisteredFolderAsync(_outbox!);
        if (refusal is not null && await start.FindAsync() is { LastNode: 0, Attached: 0 })
        {
            throw new ClusterSetupException(refusal);
        }
    }
}
