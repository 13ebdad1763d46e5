using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Compatibility;
using Waverless.Concurrency;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;
using Waverless.Storage.Postgres.Log;
using Waverless.Storage.Postgres.Registry;
using Waverless.Storage.Postgres.Sql;
using Waverless.Storage.Postgres.Tables;

namespace Waverless.Storage.Postgres;

/// <summary>
/// Registers a host as a node of the cluster whose data is in a PostgreSQL database.
/// </summary>
/// <param name="options">The settings.</param>
/// <param name="clusterName">The configured name of the cluster. Null to accept any name.</param>
/// <param name="deadlines">The node's deadlines.</param>
/// <param name="services">The host's services, which may contain a data source.</param>
/// <param name="time">The clock.</param>
/// <param name="loggers">Creates the logger.</param>
internal sealed class PostgresCluster(
    PostgresOptions options,
    string? clusterName,
    ClusterDeadlines deadlines,
    IServiceProvider services,
    TimeProvider time,
    ILoggerFactory loggers
) : ISharedDatabase, IAsyncDisposable
{
    /// <summary>Maximum time that a starting host waits for the database.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly ILogger _logger = loggers.CreateLogger("Waverless.Storage.Postgres");
    private readonly Behaviors _behaviors = services.GetRequiredService<Behaviors>();
    private readonly BackgroundHealth _health = services.GetRequiredService<BackgroundHealth>();
    private readonly EntityTable[] _entityTables = [.. services.GetServices<EntityTable>()];
    private DataSources? _sources;
    private NodeEndpoint? _endpoint;
    private SharedCluster? _joined;

    /// <summary>Connections to the database. Available after <see cref="Join"/>.</summary>
    public PostgresConnections? Connections { get; private set; }

    /// <summary>Connections for the SQL of functions. Available after <see cref="Join"/>.</summary>
    public FunctionConnections? Functions { get; private set; }

    /// <summary>Writers of the entity tables. Available after <see cref="Join"/>.</summary>
    public TableFollowers? Followers { get; private set; }

    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "Runs once at startup, in code that cannot be asynchronous."
    )]
    public SharedCluster Join()
    {
        lock (_gate)
        {
            // Services are resolved on the caller's thread, which may hold locks of the container.
            Prepare();
            JoinWarmup.Start();
            return _joined ??= Task.Run(() => JoinAsync(_sources!)).GetAwaiter().GetResult();
        }
    }

    public void Prepare()
    {
        lock (_gate)
        {
            _sources ??= DataSourceChoice.Choose(options, deadlines, services, _logger);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (Followers?.DisposeAsync() ?? default);
        if (_joined?.Database.Registry is IAsyncDisposable registry)
        {
            await registry.DisposeAsync();
        }

        _endpoint?.Reservation?.Dispose();
        Functions?.Dispose();
        await (Connections?.DisposeAsync() ?? default);
        await (_sources?.DisposeAsync() ?? default);
    }

    private async Task<SharedCluster> JoinAsync(DataSources sources)
    {
        WarnIfPlain(sources.Settings);
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                Connections ??= await ClusterTables.ConnectAsync(
                    sources,
                    options.Schema,
                    _behaviors,
                    default
                );
                return await JoinAsync(Connections);
            }
            catch (StorageException e)
                when (e.InnerException is PostgresException { IsTransient: false })
            {
                throw new ClusterSetupException(e.Message, e);
            }
            catch (StorageException e)
            {
                if (time.GetElapsedTime(began) > StartTimeout)
                {
                    throw new ClusterSetupException(
                        $"{e.Message} The host stopped retrying after {StartTimeout.TotalSeconds:0} s.",
                        e
                    );
                }

                PostgresLogMessages.Waiting(_logger, e.Message);
                await Task.Delay(RetryDelay, time);
            }
        }
    }

    private async Task<SharedCluster> JoinAsync(PostgresConnections connections)
    {
        _endpoint ??= await NodeEndpoint.FindAsync(options, connections.Sources.Settings);
        var tables = await ClusterTables.OpenAsync(
            connections,
            clusterName,
            isRestored: false,
            default
        );
        Report(connections, tables);
        foreach (var table in _entityTables)
        {
            var hidden = await TableSchema.OpenAsync(connections, table);
            if (string.Join(", ", hidden.Except(table.Hidden)) is [_, ..] names)
            {
                PostgresLogMessages.StillHidden(_logger, table.Name, names);
            }
        }

        Followers ??= new(connections, _entityTables, services);
        var node = new ClusterNode(_endpoint.Address, options.Roles)
        {
            Weight = options.Weight,
            Tags = [.. options.Tags],
            HttpAddress = options.Url,
        };
        var own = await Registration.AddAsync(connections, tables, node, time);
        Functions = new(connections, (tables.Table, own.Self.Id.Value), _health, _logger);
        var registry = new PostgresRegistry(connections, own, Functions);
        var nodes = await registry.ReadNodesAsync(default);
        var resolver = new LogResolver(connections, time, _logger);
        return new SharedCluster
        {
            Database = new ClusterDatabase
            {
                Registry = registry,
                Log = new PostgresLog(connections, resolver, own.Self.Id, tables.Format)
                {
                    Followers = Followers,
                },
                Lease = new NodeLease(static () => SuspendAwareClock.Now, deadlines),
                Failures = new PostgresFailures(connections),
                Restore = tables.Restore,
                BalancesLoad = options.BalanceLoad,
                HasFollowers = options.UseFollowers,
            },
            Self = own.Self,
            PortReservation = _endpoint.Reservation,
            Nodes = [.. nodes.Select(other => other.Node), own.Self],
            Identity = own.Identity.WithRegistry(
                new RegisteredPeers(connections, tables.Format, nodes)
            ),
        };
    }

    private void Report(PostgresConnections connections, ClusterTables tables)
    {
        var (database, schema) = (connections.Server.Database, connections.Schema);
        if (tables.IsNew)
        {
            PostgresLogMessages.Created(_logger, tables.Name, schema, database);
        }
        else if (tables.IsRestored)
        {
            PostgresLogMessages.Restored(_logger, schema, database);
        }
        else
        {
            PostgresLogMessages.Joining(_logger, tables.Name, schema, database);
        }

        if (connections.Server.IsPooled && connections.Sources.Settings.MaxAutoPrepare > 0)
        {
            PostgresLogMessages.PreparingThroughPooler(_logger);
        }
    }

    private void WarnIfPlain(NpgsqlConnectionStringBuilder settings)
    {
        var isPlain = settings.SslMode is SslMode.Disable or SslMode.Allow or SslMode.Prefer;
        if (isPlain && !NodeEndpoint.IsLocal(settings.Host ?? ""))
        {
            PostgresLogMessages.Unencrypted(_logger, settings.Host ?? "");
        }
    }
}
