using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Checks and completes tables that a tool has copied, for example by logical replication.</summary>
internal static class CopiedTables
{
    private const string AddNodes = """
        INSERT INTO wv_node (life, beat, present, ready, host, port, roles, weight, tags, seen)
        SELECT 0, 0, false, false, '', 0, 0, 0, '{}', now() FROM generate_series(1, $1)
        ON CONFLICT DO NOTHING RETURNING node::bigint
        """;

    private const string AddPartitions = """
        INSERT INTO wv_partition (app, number, shard, epoch, revision, flushed, incarnation)
        SELECT '', 0, 0, 0, 0, 0, 0 FROM generate_series(1, $1)
        ON CONFLICT DO NOTHING RETURNING id
        """;

    private const string Survey = """
        SELECT EXISTS (
                SELECT FROM pg_subscription_rel WHERE srsubstate NOT IN ('s', 'r') AND srrelid = ANY (
                    '{wv_cluster,wv_node,wv_shard,wv_partition,wv_log,wv_record}'::regclass[]
                )
            ),
            EXISTS (SELECT FROM wv_shard),
            (SELECT coalesce(max(id), 0) FROM wv_partition),
            greatest(0, (SELECT max(partition) FROM wv_record), (SELECT max(partition) FROM wv_log))
        """;

    /// <summary>Rejects a partial copy, and restores shards and sequences. Needs a transaction.</summary>
    /// <exception cref="ClusterSetupException">The copy is incomplete.</exception>
    public static async Task CompleteAsync(
        Session session,
        string schema,
        bool hasCluster,
        CancellationToken ct
    )
    {
        var (isCopying, hasShards, lastId, lastUsedId) = (
            await session.QueryAsync(
                row => (row.GetBoolean(0), row.GetBoolean(1), row.GetInt64(2), row.GetInt64(3)),
                ct,
                Statement.Of(Survey)
            )
        )[0];
        if (isCopying || lastUsedId > lastId || (hasCluster ? !hasShards : lastId > 0))
        {
            throw new ClusterSetupException(
                $"The schema '{schema}' has an incomplete copy of a cluster. Copy all tables whose names "
                    + "start with 'wv_', and wait until the copy has ended."
            );
        }

        if (!hasShards)
        {
            await session.ExecuteAsync(ct, Statement.Of(Schema.AddShards));
        }

        await SkipIdsAsync(session, AddPartitions, lastId, ct);
    }

    /// <summary>Keeps new nodes from getting the ids of the original's nodes. Needs a transaction.</summary>
    public static async Task SkipNodeIdsAsync(Session session, CancellationToken ct)
    {
        var last = await session.QueryAsync(
            row => row.GetInt32(0),
            ct,
            Statement.Of("SELECT coalesce(max(node), 0) FROM wv_node")
        );
        await SkipIdsAsync(session, AddNodes, last[0], ct);
    }

    /// <summary>
    /// Advances a sequence beyond an id, with inserts that are rolled back. Unlike <c>setval</c>, they need
    /// no right on the sequence, and cannot move the sequence back while other hosts use it.
    /// </summary>
    private static async Task SkipIdsAsync(
        Session session,
        string add,
        long last,
        CancellationToken ct
    )
    {
        if (last > 0 && (await InsertAsync(1)).FirstOrDefault() <= last)
        {
            await InsertAsync(last);
        }

        Task<List<long>> InsertAsync(long rows) =>
            session.ReadAsync(
                reader => Session.RowsAsync(reader, row => row.GetInt64(0), ct),
                ct,
                Statement.Of("SAVEPOINT ids"),
                Statement.Of(add).With(rows),
                Statement.Of("ROLLBACK TO ids"),
                Statement.Of("RELEASE ids")
            );
    }
}
