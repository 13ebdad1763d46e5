namespace Waverless.Storage.Postgres.Registry;

/// <summary>SQL of the cluster's registry.</summary>
internal static class RegistryStatements
{
    /// <summary>
    /// Registers a node. Other nodes see the node after it has renewed its registration once.
    /// </summary>
    public const string Add = """
        INSERT INTO wv_node
            (life, beat, present, ready, host, port, roles, weight, tags, url, seen)
        VALUES (1, 0, false, false, $1, $2, $3, $4, $5, $6, now())
        RETURNING node
        """;

    /// <summary>Adds a node whose registration is missing.</summary>
    public const string AddAgain = """
        INSERT INTO wv_node
            (node, life, beat, present, ready, host, port, roles, weight, tags, url, seen)
        VALUES ($7, 1, 0, false, false, $1, $2, $3, $4, $5, $6, now())
        ON CONFLICT DO NOTHING
        """;

    /// <summary>
    /// Deletes nodes that left long ago. Their ids are not used again.
    /// </summary>
    public const string Clean = """
        DELETE FROM wv_node WHERE NOT present AND seen < now() - interval '1 day'
        """;

    /// <summary>Renews the registration of a node, even if other nodes have removed it.</summary>
    public const string Renew = """
        UPDATE wv_node SET beat = beat + 1, present = true, ready = $2 AND NOT leaving, seen = now()
        WHERE node = $1
        """;

    public const string ReadNodes = """
        SELECT node, life, beat, ready, host, port, roles, weight, tags, url, leaving
        FROM wv_node WHERE present ORDER BY node
        """;

    /// <summary>
    /// Returns the version of the shard assignment, and the timeline of the database server. The
    /// timeline changes when a standby is promoted. The query reads the timeline from the name of the
    /// current WAL file.
    /// </summary>
    public const string ReadVersion = """
        SELECT version, left(pg_walfile_name(pg_current_wal_lsn()), 8) FROM wv_cluster
        """;

    /// <summary>
    /// Returns the owner of each shard. Returns no rows if the shard assignment still has version $1.
    /// </summary>
    public const string ReadShards = """
        SELECT node, epoch FROM wv_shard
        WHERE (SELECT version FROM wv_cluster) <> $1 ORDER BY shard
        """;

    /// <summary>
    /// Marks a node as removed, unless its registration was renewed after the caller read it.
    /// </summary>
    public const string Remove = """
        UPDATE wv_node SET life = life + 1, present = false, ready = false
        WHERE node = $1 AND life = $2 AND beat = $3
        """;

    /// <summary>
    /// Starts a change of shard owners by incrementing the version in <c>wv_cluster</c>. This locks the
    /// row, so only one node changes owners at a time. The short timeout releases the lock if that node
    /// hangs.
    /// </summary>
    public const string BeginAssign = """
        SET LOCAL idle_in_transaction_session_timeout = '5s';
        UPDATE wv_cluster SET version = version + 1
        """;

    public const string Assign = """
        UPDATE wv_shard s SET node = changed.node, epoch = s.epoch + 1
        FROM unnest($1::integer[], $2::bigint[], $3::integer[]) AS changed (shard, epoch, node)
        WHERE s.shard = changed.shard AND s.epoch = changed.epoch
        """;

    public const string Leave = """
        UPDATE wv_node SET present = false, ready = false WHERE node = $1
        """;

    /// <summary>Takes a node out of service.</summary>
    public const string BeginLeave = """
        UPDATE wv_node SET leaving = true, ready = false WHERE node = $1
        """;

    public const string ReadCluster = """
        SELECT format, name, authority FROM wv_cluster
        """;

    public const string AddCluster = """
        INSERT INTO wv_cluster (format, version, name, authority) VALUES ($1, 1, $2, $3)
        """;
}
