using System.Data;
using System.Data.Common;
using Waverless.Cluster;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Transport.Identity;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>The statements of a starting host. Each can run beside those of other starting hosts.</summary>
internal sealed class ClusterStart(StorageDatabase database, TimeProvider time)
{
    public const string Restore =
        "UPDATE [] SET [Restore] = @0, [LastNode] = [LastNode] + 1000 WHERE [Id] = 1 AND [Restore] < @0";
    public const string DeleteNodes = "DELETE FROM []";
    public const string BeginHistory =
        "UPDATE [] SET [Incarnation] = @1, [Restored] = @2 WHERE [Id] = @0";

    private const string DefaultName = "waverless";

    /// <summary>Shared memory and named pipes have a label in angle brackets instead of an address.</summary>
    private const string FindSqlServerClient =
        "SELECT a FROM (SELECT CAST(CONNECTIONPROPERTY('client_net_address') AS varchar(48)) AS a) AS c "
        + "WHERE a NOT LIKE '<%'";

    private StorageTables Tables => database.Tables;

    /// <summary>Returns the cluster, and creates it if the tables are empty.</summary>
    /// <param name="name">The configured name. Null to accept any name.</param>
    /// <exception cref="ClusterSetupException">
    /// The tables are missing, or of another cluster or format.
    /// </exception>
    public async Task<(ClusterRow Cluster, bool IsNew)> OpenAsync(string? name)
    {
        if (name is not null && !ClusterName.IsValid(name))
        {
            throw new ClusterSetupException(
                $"'Waverless:ClusterName' is '{name}'; expected 1 to {ClusterName.CharsMax} lower-case "
                    + "letters, digits, '-' or '.'."
            );
        }

        if (await FindAsync() is not { } cluster)
        {
            cluster = new(name ?? DefaultName, Random.Shared.NextInt64(1, long.MaxValue));
            try
            {
                return (await CreateAsync(cluster), IsNew: true);
            }
            catch (StorageException)
            {
                // Another host that starts at the same time may have been first.
                if (await FindAsync() is not { } first)
                {
                    throw;
                }

                cluster = first;
            }
        }

        if (cluster.Format > StorageTables.ObjectsFormat)
        {
            throw new ClusterSetupException(
                $"The database tables have format {cluster.Format}; expected at most "
                    + $"{StorageTables.ObjectsFormat}. A newer version of Waverless created them. Run that "
                    + "version or a later one."
            );
        }

        return name is null || name == cluster.Name
            ? (cluster, IsNew: false)
            : throw new ClusterSetupException(
                $"'Waverless:ClusterName' is '{name}', but the tables of '{database.Name}' belong to the "
                    + $"cluster '{cluster.Name}'. Give each application its own database or table names."
            );
    }

    /// <summary>Returns null if the tables are empty.</summary>
    public Task<ClusterRow?> FindAsync() =>
        database.Control.ReadAsync(
            async session =>
            {
                try
                {
                    return await ClusterRow.FindAsync(session);
                }
                catch (DbException failure)
                    when (!failure.IsTransient
                        && session.On.Connection.State == ConnectionState.Open
                    )
                {
                    throw new ClusterSetupException(
                        $"The tables of AddWaverlessStorage cannot be read. Apply the migrations of "
                            + $"'{database.Name}' before the host starts. {failure.Message}",
                        failure
                    );
                }
            },
            default
        );

    /// <summary>Returns the host that the driver has connected to. Null if it does not tell.</summary>
    public Task<string?> FindServerAsync() =>
        database.Control.ReadAsync(
            session => Task.FromResult(NpgsqlDriver.HostOf(session.On.Connection)),
            default
        );

    /// <summary>Returns the name or IP address from which the server sees this host connect.</summary>
    /// <returns>Empty if the connection uses no network, or if the kind of database is unknown.</returns>
    public async Task<string> FindClientAsync()
    {
        var sql = database.Kind switch
        {
            DatabaseKind.Postgres => "SELECT coalesce(host(inet_client_addr()), '')",
            DatabaseKind.MySql => "SELECT SUBSTRING_INDEX(USER(), '@', -1)",
            DatabaseKind.SqlServer => FindSqlServerClient,
            _ => null,
        };
        if (sql is null)
        {
            return "";
        }

        var rows = await database.Control.QueryAsync(
            new(sql),
            static row => row.GetString(0),
            default
        );
        return rows.FirstOrDefault("");
    }

    /// <summary>Starts a new history, unless another host has done so for this number.</summary>
    public Task<bool> MarkRestoredAsync(long number) =>
        database.Copies.TransactAsync(
            session => MarkRestoredAsync(session, number),
            database.Copies.Timeout,
            default
        );

    /// <summary>Like <see cref="MarkRestoredAsync(long)"/>, in the transaction of a session.</summary>
    public async Task<bool> MarkRestoredAsync(Session session, long number)
    {
        if (await session.ExecuteAsync(new(Tables.Cluster, Restore, number)) == 0)
        {
            return false;
        }

        var cluster = (await ClusterRow.FindAsync(session))!;
        await session.ExecuteAsync(cluster.ToAssign(Tables, cluster.Release(_ => true)));
        await session.ExecuteAsync(new(Tables.Nodes, DeleteNodes));
        foreach (var row in await PartitionRow.ListAsync(session))
        {
            // The original has gone on counting.
            var incarnation = Math.Max(row.Incarnation + 1L, time.GetUtcNow().ToUnixTimeSeconds());
            var head = await row.ReadHeadAsync(session);
            await session.ExecuteAsync(
                new(Tables.Partitions, BeginHistory, row.Id, incarnation, (long)head.Revision)
            );
        }

        return true;
    }

    /// <summary>Registers a node, which gets a new id.</summary>
    public async Task<OwnNode> RegisterAsync(ClusterNode node)
    {
        ClusterRow cluster;
        do
        {
            cluster = await FindAsync() ?? throw ClusterRow.Lost();
        } while (
            await ExecuteAsync(new(Tables.Cluster, ClusterRow.CountNode, cluster.LastNode + 1)) == 0
        );

        var id = new NodeId((uint)(cluster.LastNode + 1));
        using var authority = ClusterAuthority.Create(cluster.Name, time);
        var own = new OwnNode(
            node with
            {
                Address = node.Address with { Id = id },
            },
            authority.Issue(cluster.Name, id),
            cluster
        );
        await ExecuteAsync(own.ToInsert(Tables, generation: 1, isLeaving: false));
        await ExecuteAsync(new(Tables.Nodes, NodeRows.Clean, own.Id));
        return own;
    }

    private async Task<ClusterRow> CreateAsync(ClusterRow cluster)
    {
        var partitions = await database.Control.ReadAsync(PartitionRow.ListAsync, default);
        if (partitions.Count > 0 && await FindAsync() is null)
        {
            throw new ClusterSetupException(
                $"The database of '{database.Name}' has an incomplete copy of a cluster. Copy or empty all "
                    + "tables of AddWaverlessStorage together."
            );
        }

        await ExecuteAsync(cluster.ToInsert(Tables));
        return cluster;
    }

    private Task<int> ExecuteAsync(Statement statement) =>
        database.Control.ExecuteAsync(statement, default);
}
