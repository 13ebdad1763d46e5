using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Storage.Postgres.Database;
using Waverless.Storage.Postgres.Log;
using Waverless.Storage.Postgres.Registry;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.Storage.Postgres;

/// <summary>
/// Registers a host as a node of the cluster whose data is in a PostgreSQL database.
/// </summary>
internal sealed class PostgresCluster(
    PostgresOptions options,
    string clusterName,
    TimeProvider time,
    ILoggerFactory loggers
) : ISharedDatabase, IAsyncDisposable
{
    /// <summary>Maximum time that a starting host waits for the database.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly ILogger _logger = loggers.CreateLogger("Waverless.Storage.Postgres");
    private SharedCluster? _joined;

    /// <summary>Connections to the database. Available after <see cref="Join"/>.</summary>
    public PostgresConnections? Connections { get; private set; }

    /// <summary>Connections for the SQL of functions. Available after <see cref="Join"/>.</summary>
    public FunctionConnections? Functions { get; private set; }

    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "Runs once at startup, in code that cannot be asynchronous."
    )]
    public SharedCluster Join()
    {
        lock (_gate)
        {
            return _joined ??= Task.Run(JoinAsync).GetAwaiter().GetResult();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_joined?.Database.Registry is IAsyncDisposable registry)
        {
            await registry.DisposeAsync();
        }

        if (Functions is { } functions)
        {
            await functions.DisposeAsync();
        }

        if (Connections is { } connections)
        {
            await connections.DisposeAsync();
        }
    }

    private async Task<SharedCluster> JoinAsync()
    {
        if (string.IsNullOrWhiteSpace(options.ConnectionString))
        {
            throw new ClusterSetupException(
                "'Waverless:Postgres:ConnectionString' is not set; expected a connection string, such "
                    + "as 'Host=db;Username=app;Password=...;Database=app'."
            );
        }

        try
        {
            Connections = new PostgresConnections(options.ConnectionString);
            Functions = new FunctionConnections(options.ConnectionString);
        }
        catch (ArgumentException e)
        {
            throw new ClusterSetupException(
                $"The connection string for PostgreSQL is invalid: {e.Message}",
                e
            );
        }

        WarnIfPlain(Connections.Settings);
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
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
        var (name, authority) = await ClusterTables.OpenAsync(connections, clusterName, time);
        var address = await NodeEndpoint.FindAsync(options, connections.Settings);
        var (id, nodes) = await connections.RunAsync(
            (connection, ct) => AddNodeAsync(connection, address, ct),
            default
        );
        var self = new ClusterNode(address with { Id = id }, options.Roles)
        {
            Weight = options.Weight,
            Tags = [.. options.Tags],
            HttpAddress = options.Url,
        };
        var resolver = new LogResolver(connections, time, _logger);
        return new SharedCluster
        {
            Database = new ClusterDatabase
            {
                Registry = new PostgresRegistry(connections, self),
                Log = new PostgresLog(connections, new LogWriter(connections, resolver), () => id),
                Lease = new NodeLease(static () => SuspendAwareClock.Now),
            },
            Self = self,
            Nodes = [.. nodes, self],
            Name = name,
            Authority = authority,
        };
    }

    private async Task<(NodeId Id, ImmutableArray<ClusterNode> Nodes)> AddNodeAsync(
        NpgsqlConnection connection,
        NodeAddress address,
        CancellationToken ct
    )
    {
        await using var add = PostgresLog.Command(
            connection,
            RegistryStatements.Add,
            address.Host,
            address.Port,
            (int)options.Roles,
            options.Weight,
            options.Tags.ToArray(),
            options.Url
        );
        var id = new NodeId((uint)(int)(await add.ExecuteScalarAsync(ct))!);
        await using var read = PostgresLog.Command(connection, RegistryStatements.ReadNodes);
        await using var reader = await read.ExecuteReaderAsync(ct);
        var nodes = await PostgresRegistry.ReadNodesAsync(reader, ct);
        return (id, [.. nodes.Select(node => node.Node)]);
    }

    /// <summary>
    /// Logs a warning if passwords, data and the cluster's private key are sent unencrypted.
    /// </summary>
    private void WarnIfPlain(NpgsqlConnectionStringBuilder settings)
    {
        var isPlain = settings.SslMode is SslMode.Disable or SslMode.Allow or SslMode.Prefer;
        if (isPlain && !NodeEndpoint.IsLocal(settings.Host ?? ""))
        {
            PostgresLogMessages.Unencrypted(_logger, settings.Host ?? "");
        }
    }
}
