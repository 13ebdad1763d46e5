using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>SQL of the cluster's registry.</summary>
internal static class RegistryStatements
{
    /// <summary>The hash of the certificate that the node <c>n</c> has registered, or null.</summary>
    public const string Certificate = """
        (SELECT value FROM wv_record
        WHERE partition = 0 AND key = convert_to('node/' || n.node || '/certificate', 'UTF8'))
        """;

    /// <summary>
    /// Registers a node and returns its id. Returns no row if the next id is in use. Other nodes see
    /// the node after it has renewed its registration once.
    /// </summary>
    public const string Add = """
        INSERT INTO wv_node
            (life, beat, present, ready, host, port, roles, weight, tags, url, seen)
        VALUES (1, 0, false, false, $1, $2, $3, $4, $5, $6, now())
        ON CONFLICT DO NOTHING
        RETURNING node
        """;

    /// <summary>Adds a node whose registration is missing, with its certificate.</summary>
    public const string AddAgain = """
        WITH added AS (
            INSERT INTO wv_node
                (node, life, beat, present, ready, host, port, roles, weight, tags, url, seen)
            VALUES ($7, 1, 0, false, false, $1, $2, $3, $4, $5, $6, now())
            ON CONFLICT DO NOTHING
            RETURNING node
        )
        INSERT INTO wv_record (partition, key, value)
        SELECT 0, convert_to('node/' || node || '/certificate', 'UTF8'), $8 FROM added
        ON CONFLICT (partition, key) DO UPDATE SET value = excluded.value
        """;

    public const string PutCertificate = """
        INSERT INTO wv_record (partition, key, value)
        VALUES (0, convert_to('node/' || $1 || '/certificate', 'UTF8'), $2),
            (0, convert_to('node/' || $1 || '/format', 'UTF8'), '3')
        ON CONFLICT (partition, key) DO UPDATE SET value = excluded.value
        """;

    /// <summary>Deletes nodes that left long ago. Their ids are not used again.</summary>
    public const string Clean = """
        DELETE FROM wv_node WHERE NOT present AND seen < now() - interval '1 day'
        """;

    /// <summary>Deletes the records of deleted nodes, except kinds that a later version has added.</summary>
    public const string CleanRecords = """
        DELETE FROM wv_record
        WHERE partition = 0 AND key >= 'node/' AND key < 'node0' AND key <> ALL (
            SELECT convert_to('node/' || node || '/' || name, 'UTF8')
            FROM wv_node, unnest(ARRAY['certificate', 'details', 'format']) AS name
        ) AND encode(key, 'escape') ~ '^node/[0-9]+/(certificate|details|format)$'
        """;

    /// <summary>
    /// Renews the registration of a node, even if other nodes have removed it. Changes no row unless
    /// the node has the given certificate ($2) and the tables are the ones it has joined ($3).
    /// </summary>
    public const string Renew = $"""
        UPDATE wv_node n
        SET beat = beat + 1, present = true, ready = $4 AND NOT leaving, seen = now()
        WHERE {IsOwn}
        """;

    /// <summary>Stores a node's details ($4), with the conditions of <see cref="Renew"/>.</summary>
    public const string PutDetails = $"""
        INSERT INTO wv_record (partition, key, value)
        SELECT 0, convert_to('node/' || node || '/details', 'UTF8'), $4 FROM wv_node n WHERE {IsOwn}
        ON CONFLICT (partition, key) DO UPDATE SET value = excluded.value
        """;

    /// <summary>Removes a node's registration, with the conditions of <see cref="Renew"/>.</summary>
    public const string Leave = $"""
        UPDATE wv_node n SET present = false, ready = false WHERE {IsOwn}
        """;

    /// <summary>
    /// Returns the nodes, with the version of their details. Returns the details themselves only if
    /// $1 does not contain their version.
    /// </summary>
    public const string ReadNodes = """
        SELECT node, life, beat, ready, host, port, roles, weight, tags, url, leaving, d.version,
            CASE WHEN d.version <> ALL ($1) THEN d.value END
        FROM wv_node n LEFT JOIN LATERAL (
            SELECT n.node || '/' || xmin::text AS version, value FROM wv_record
            WHERE partition = 0 AND key = convert_to('node/' || n.node || '/details', 'UTF8') LIMIT 1
        ) AS d ON true
        WHERE present ORDER BY node
        """;

    /// <summary>Returns the <see cref="Certificate"/> of a node, or no row for an unknown node.</summary>
    public const string ReadCertificate = $"SELECT {Certificate} FROM wv_node n WHERE node = $1";

    /// <summary>
    /// Returns the rows of <see cref="ReadNodes"/>, or one row of nulls. Each row also has the version of the
    /// shard assignment, the start time of the database server, the process of the session, and the nodes
    /// and epochs of all shards. The shards are null if their assignment still has version $2.
    /// </summary>
    public const string ReadView = $"""
        SELECT n.*, c.version, extract(epoch FROM pg_postmaster_start_time())::text, pg_backend_pid(), s.*
        FROM wv_cluster c
        CROSS JOIN (
            SELECT array_agg(node ORDER BY shard), array_agg(epoch ORDER BY shard) FROM wv_shard
            WHERE (SELECT version FROM wv_cluster) <> $2
        ) AS s (nodes, epochs)
        LEFT JOIN ({ReadNodes}) AS n ON true
        ORDER BY n.node
        """;

    /// <summary>
    /// Starts a change of shard owners by incrementing the version in <c>wv_cluster</c>. This locks the
    /// row, so only one node changes owners at a time.
    /// </summary>
    public const string BeginAssign = "UPDATE wv_cluster SET version = version + 1";

    /// <summary>
    /// Changes the owners of shards. If a lost node is given ($4 is not 0), marks it as removed, and
    /// changes nothing if its registration was renewed after the caller read it.
    /// </summary>
    public const string Assign = """
        WITH removed AS (
            UPDATE wv_node SET life = life + 1, present = false, ready = false
            WHERE node = $4 AND life = $5 AND beat = $6
            RETURNING node
        )
        UPDATE wv_shard s SET node = changed.node, epoch = s.epoch + 1
        FROM unnest($1::integer[], $2::bigint[], $3::integer[]) AS changed (shard, epoch, node)
        WHERE s.shard = changed.shard AND s.epoch = changed.epoch
            AND ($4 = 0 OR EXISTS (SELECT FROM removed))
        """;

    /// <summary>Takes a node out of service.</summary>
    public const string BeginLeave = """
        UPDATE wv_node SET leaving = true, ready = false WHERE node = $1
        """;

    public const string Notify = $"NOTIFY {Schema.Channel}";

    private const string IsOwn = $"""
        node = $1 AND {Certificate} = $2 AND to_regclass('wv_cluster')::oid::bigint = $3
        """;
}
