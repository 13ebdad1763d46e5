using Npgsql;
using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Log;
using Waverless.Storage.Postgres.Registry;
using Waverless.Transport.Identity;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Creates the database tables and the certificate authority of a cluster.</summary>
internal static class ClusterTables
{
    /// <summary>
    /// Creates the tables if they do not exist. Returns the name and the certificate authority of
    /// the cluster.
    /// </summary>
    /// <exception cref="ClusterSetupException">A newer version has created the tables.</exception>
    /// <exception cref="Kv.StorageException">The database cannot be used.</exception>
    public static Task<(string Name, string Authority)> OpenAsync(
        PostgresConnections connections,
        string clusterName,
        TimeProvider time
    ) =>
        connections.RunAsync(
            (connection, ct) => OpenAsync(connection, clusterName, time, ct),
            CancellationToken.None
        );

    private static async Task<(string Name, string Authority)> OpenAsync(
        NpgsqlConnection connection,
        string clusterName,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await using var transaction = await connection.BeginTransactionAsync(ct);
        await PostgresLog.RunAsync(
            connection,
            "SELECT pg_advisory_xact_lock($1)",
            ct,
            Schema.CreationLock
        );
        if (!await ExistsAsync(connection, ct))
        {
            await PostgresLog.RunAsync(connection, Schema.Create, ct);
        }

        if (await ReadClusterAsync(connection, ct) is not { } cluster)
        {
            using var authority = ClusterAuthority.Create(clusterName, time);
            cluster = (Schema.Format, clusterName, authority.ExportPem());
            await PostgresLog.RunAsync(
                connection,
                RegistryStatements.AddCluster,
                ct,
                cluster.Format,
                cluster.Name,
                cluster.Authority
            );
        }

        if (cluster.Format > Schema.Format)
        {
            throw new ClusterSetupException(
                $"The database tables have format {cluster.Format}; expected at most "
                    + $"{Schema.Format}. A newer version of Waverless created them. Run that "
                    + "version or a later one."
            );
        }

        await PostgresLog.RunAsync(connection, RegistryStatements.Clean, ct);
        await transaction.CommitAsync(ct);
        return (cluster.Name, cluster.Authority);
    }

    // Returns whether the tables exist, so that the caller can skip the CREATE statements. Those
    // statements wait for all running commits, even if there is nothing to create.
    private static async Task<bool> ExistsAsync(NpgsqlConnection connection, CancellationToken ct)
    {
        await using var find = PostgresLog.Command(connection, Schema.Exists);
        return await find.ExecuteScalarAsync(ct) is true;
    }

    private static async Task<(int Format, string Name, string Authority)?> ReadClusterAsync(
        NpgsqlConnection connection,
        CancellationToken ct
    )
    {
        await using var read = PostgresLog.Command(connection, RegistryStatements.ReadCluster);
        await using var row = await read.ExecuteReaderAsync(ct);
        return await row.ReadAsync(ct)
            ? (row.GetInt32(0), row.GetString(1), row.GetString(2))
            : null;
    }
}
