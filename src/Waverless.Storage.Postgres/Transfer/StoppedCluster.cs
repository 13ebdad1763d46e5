using Waverless.Cluster;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Transfer;

/// <summary>The database of a cluster whose hosts are stopped.</summary>
internal sealed class StoppedCluster(PostgresConnections connections) : IAsyncDisposable
{
    private const string CountRunning = """
        SELECT count(*) FROM wv_node WHERE present AND seen > now() - interval '10 seconds'
        """;

    public PostgresConnections Connections => connections;

    /// <summary>
    /// Opens the database and checks that no host uses it. A host that was killed counts as running
    /// for a few more seconds.
    /// </summary>
    /// <param name="connectionString">Connection string or URL.</param>
    /// <param name="mayCreate">Whether missing tables are created.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">
    /// The database cannot be used, has no cluster, or a host uses it.
    /// </exception>
    public static async Task<StoppedCluster> OpenAsync(
        string connectionString,
        bool mayCreate,
        CancellationToken ct
    )
    {
        DataSources? sources = null;
        try
        {
            sources = DataSources.Create(
                ConnectionString.Parse(connectionString),
                ClusterDeadlines.Default
            );
            var cluster = await OpenAsync(sources, mayCreate, ct);
            sources = null;
            return cluster;
        }
        catch (ClusterSetupException e)
        {
            throw new StorageException(StorageError.Failed, e.Message, e);
        }
        finally
        {
            await (sources?.DisposeAsync() ?? default);
        }
    }

    /// <summary>Runs a statement that returns a number.</summary>
    public async Task<long> CountAsync(string sql, CancellationToken ct)
    {
        var rows = await connections.Loads.RunAsync(
            (session, ct) => session.QueryAsync(row => row.GetInt64(0), ct, Statement.Of(sql)),
            Timeout.InfiniteTimeSpan,
            ct
        );
        return rows[0];
    }

    public async ValueTask DisposeAsync()
    {
        await connections.DisposeAsync();
        await connections.Sources.DisposeAsync();
    }

    private static async Task<StoppedCluster> OpenAsync(
        DataSources sources,
        bool mayCreate,
        CancellationToken ct
    )
    {
        var connections = await ClusterTables.ConnectAsync(sources, schema: null, ct);
        if (!mayCreate && !await ClusterTables.ExistAsync(connections, ct))
        {
            throw new StorageException(
                StorageError.Failed,
                $"The schema '{connections.Schema}' of the database '{connections.Server.Database}' has "
                    + "no cluster. Name the cluster's schema with 'Search Path=NAME' in the "
                    + "connection string, or with Search Path='\"Name\"' if it has capital letters."
            );
        }

        await ClusterTables.OpenAsync(connections, name: null, isRestored: false, ct);
        var cluster = new StoppedCluster(connections);
        return await cluster.CountAsync(CountRunning, ct) is > 0 and var running
            ? throw new StorageException(
                StorageError.Failed,
                $"{running} hosts are using the database. Stop them first."
            )
            : cluster;
    }
}
