using System.Globalization;

namespace Waverless.Storage.Postgres.Log;

/// <summary>SQL of the shared log.</summary>
internal static class LogStatements
{
    /// <summary>The last revision of the partition <c>p</c>.</summary>
    public const string Head = """
        greatest(p.revision, (
            SELECT max(l.revision) FROM wv_log l WHERE l.partition = p.id AND l.revision > p.revision
        ))
        """;

    /// <summary>
    /// Appends an entry if the partition still has the given epoch ($2) and revision ($3). Inserts
    /// one row on success, otherwise none.
    /// </summary>
    /// <remarks>
    /// The statement updates no row. The server keeps all versions of a row while another session
    /// holds a snapshot, so each update would be slower than the one before.
    /// </remarks>
    public const string Append = """
        INSERT INTO wv_log (partition, revision, batch)
        SELECT p.id, $4, $5 FROM wv_partition p
        WHERE p.id = $1 AND p.epoch = $2 AND $3 = greatest(p.revision, (
            SELECT max(l.revision) FROM wv_log l WHERE l.partition = $1 AND l.revision >= $3
        ))
        FOR KEY SHARE OF p
        """;

    /// <summary>
    /// Like <see cref="Append"/>, with arrays for the entries of different partitions. Skips a locked
    /// partition, which would delay the others. Returns the partitions whose entries are stored.
    /// </summary>
    public const string AppendMany = """
        INSERT INTO wv_log (partition, revision, batch)
        SELECT e.id, e.revision, e.batch
        FROM unnest($1, $2, $3, $4, $5) AS e (id, epoch, before, revision, batch), LATERAL (
            SELECT FROM wv_partition p
            WHERE p.id = e.id AND p.epoch = e.epoch AND e.before = greatest(p.revision, (
                SELECT max(l.revision) FROM wv_log l WHERE l.partition = e.id AND l.revision >= e.before
            ))
            FOR KEY SHARE OF p SKIP LOCKED
        ) AS mine
        RETURNING partition
        """;

    /// <summary>
    /// Like <see cref="Append"/>, and deletes the staged commits with the sorted tickets $6. Changes no
    /// row if a ticket is missing, because the rows of its function are then missing too.
    /// </summary>
    public const string AppendStaged = """
        WITH added AS (
            INSERT INTO wv_log (partition, revision, batch)
            SELECT p.id, $4, $5 FROM wv_partition p
            WHERE p.id = $1 AND p.epoch = $2 AND $3 = greatest(p.revision, (
                SELECT max(l.revision) FROM wv_log l WHERE l.partition = $1 AND l.revision >= $3
            )) AND cardinality($6) = (
                SELECT count(*) FROM wv_log l
                WHERE l.partition = -$1 AND l.revision >= $6[1] AND l.revision = ANY ($6)
            )
            FOR KEY SHARE OF p
            RETURNING revision
        )
        DELETE FROM wv_log
        WHERE partition = -$1 AND revision >= $6[1] AND revision = ANY ($6) AND EXISTS (SELECT FROM added)
        """;

    /// <summary>
    /// Waits for the transactions that are staging a commit, and delays new ones. Precedes
    /// <see cref="Claim"/> and <see cref="BeginCheckpoint"/>. See <see cref="StagingStatements"/>.
    /// </summary>
    public const string LockStaging = """
        SELECT pg_advisory_xact_lock('wv_log'::regclass::oid::integer, $1::integer)
        """;

    public const string ReadStaged = """
        SELECT revision, batch FROM wv_log WHERE partition = -$1 ORDER BY revision
        """;

    /// <summary>
    /// Cancels a ticket ($3) with an empty row unless its commit is staged, so that a transaction that is
    /// still on its way fails. Returns whether the commit is staged, and the number of cancelled tickets.
    /// Returns no row if the epoch has changed. Always writes, like <see cref="Confirm"/>.
    /// </summary>
    public const string CancelTicket = """
        INSERT INTO wv_log AS own (partition, revision, batch)
        SELECT -id, $3, '' FROM wv_partition WHERE id = $1 AND epoch = $2 FOR KEY SHARE
        ON CONFLICT (partition, revision) DO UPDATE SET batch = own.batch
        RETURNING length(batch) > 0,
            (SELECT count(*) FROM wv_log l WHERE l.partition = -$1 AND length(l.batch) = 0)
        """;

    /// <summary>Returns the revision of a partition if its epoch is unchanged.</summary>
    public const string ReadHead =
        $"SELECT {Head} FROM wv_partition p WHERE id = $1 AND epoch = $2";

    /// <summary>
    /// Waits for the running writes to a partition, so that the next statement sees their rows.
    /// </summary>
    public const string Lock = "SELECT id FROM wv_partition WHERE id = $1 FOR UPDATE";

    /// <summary>
    /// Returns the revision of a partition if its epoch is unchanged. Follows <see cref="Lock"/>.
    /// </summary>
    /// <remarks>
    /// The statement is an UPDATE so that it succeeds only if the server can still commit durably.
    /// After a failover, a SELECT on the former primary could return a stale revision.
    /// </remarks>
    public const string Confirm = $"""
        UPDATE wv_partition p SET revision = {Head} WHERE id = $1 AND epoch = $2 RETURNING revision
        """;

    /// <summary>Returns the partitions of the given shards.</summary>
    public const string Find = $"""
        SELECT id, app, number, epoch, incarnation, {Head}, {EpochStatements.CurrentId} FROM wv_partition p
        WHERE shard = ANY($1) ORDER BY app, number
        """;

    /// <summary>Creates a partition, if the node ($2) owns its shard ($1).</summary>
    public const string Create = """
        WITH mine AS (
            SELECT shard FROM wv_shard WHERE shard = $1 AND node = $2 FOR SHARE
        ), made AS (
            INSERT INTO wv_partition (app, number, shard, epoch, revision, flushed, incarnation)
            SELECT $3, $4, shard, 0, $5, 0, $6 FROM mine
            ON CONFLICT (app, number) DO NOTHING
            RETURNING id
        )
        INSERT INTO wv_log (partition, revision, batch) SELECT id, $5, $7 FROM made WHERE $5 > 0
        """;

    /// <summary>Returns a partition, if the node ($3) owns its shard.</summary>
    public const string FindOne = $"""
        SELECT p.id, p.app, p.number, p.epoch, p.incarnation, {Head}, {EpochStatements.CurrentId}
        FROM wv_partition p JOIN wv_shard s USING (shard)
        WHERE p.app = $1 AND p.number = $2 AND s.node = $3
        """;

    /// <summary>
    /// Starts an epoch with the id $3, if the node ($2) owns the partition's shard. Later writes by
    /// the previous owner fail. Follows <see cref="Lock"/>. The last two columns are whether the
    /// partition is unchanged since it was restored, and whether its checkpoint has records.
    /// </summary>
    /// <remarks>
    /// A standby can lack the last claim. Mere counting would give its epoch to a second owner, and both
    /// could append. The epoch therefore jumps to the server's time in milliseconds.
    /// </remarks>
    public const string Claim = $"""
        WITH former AS (
            SELECT id, epoch FROM wv_partition WHERE id = $1
        ), p AS (
            UPDATE wv_partition p SET revision = {Head},
                epoch = greatest(p.epoch + 1, (extract(epoch FROM clock_timestamp()) * 1000)::bigint)
            FROM wv_shard s WHERE p.id = $1 AND s.shard = p.shard AND s.node = $2
            RETURNING p.id, p.epoch, p.revision, p.flushed
        ), {EpochStatements.Begin}
        SELECT p.epoch, p.revision, p.flushed, EXISTS (
            SELECT FROM wv_record r
            WHERE r.partition = 0 AND r.key = convert_to('restored/' || p.id, 'UTF8')
                AND r.value = int8send(p.revision)
        ), (SELECT true FROM wv_record r WHERE r.partition = p.id ORDER BY r.key LIMIT 1) IS NOT NULL
        FROM p
        """;

    /// <summary>
    /// Returns the mean size in bytes of the first 1,000 values in a checkpoint. Null if the
    /// checkpoint is empty.
    /// </summary>
    public const string MeanValueBytes = """
        SELECT avg(pg_column_size(value))::bigint
        FROM (SELECT value FROM wv_record WHERE partition = $1 LIMIT 1000) AS first
        """;

    /// <summary>Returns the statement that reads the checkpoint of a partition.</summary>
    /// <param name="partition">Number of the partition in the database.</param>
    /// <param name="inOrder">Whether the records are returned in the order of their keys.</param>
    public static string ReadRecords(long partition, bool inOrder)
    {
        var order = inOrder ? " ORDER BY key" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"COPY (SELECT key, value FROM wv_record WHERE partition = {partition}{order}) TO STDOUT BINARY"
        );
    }

    public const string ReadEntries = """
        SELECT revision, batch FROM wv_log WHERE partition = $1 AND revision > $2 ORDER BY revision
        """;

    /// <summary>
    /// Returns the oldest entries after the checkpoint, up to a revision, a number and a total size.
    /// </summary>
    public const string ReadOldest = """
        SELECT revision, batch FROM (
            SELECT revision, batch,
                sum(length(batch)) OVER (ORDER BY revision) - length(batch) AS earlier
            FROM wv_log
            WHERE partition = $1 AND revision <= $2
                AND revision > (SELECT flushed FROM wv_partition WHERE id = $1)
            ORDER BY revision LIMIT $3
        ) AS oldest
        WHERE earlier < $4 ORDER BY revision
        """;

    /// <summary>
    /// Starts a checkpoint and returns its number, unless the database has lost the checkpoint of the
    /// revision $3 or the entry $4.
    /// </summary>
    /// <remarks>
    /// The statement waits for any running statements of an earlier checkpoint that lost its
    /// connection. From then on, statements with an older checkpoint number have no effect, so they
    /// cannot overwrite newer records.
    /// </remarks>
    public const string BeginCheckpoint = $"""
        UPDATE wv_partition p SET checkpoint = checkpoint + 1
        WHERE id = $1 AND epoch = $2 AND flushed >= $3 AND {Head} >= $4
        RETURNING checkpoint
        """;

    // Selects and locks the partition's row if its epoch and checkpoint number still match. The lock
    // blocks the start of a new epoch or checkpoint, but not commits in the current epoch.
    private const string Current = """
        WITH mine AS (
            SELECT id FROM wv_partition WHERE id = $1 AND epoch = $2 AND checkpoint = $3
            FOR KEY SHARE
        )
        """;

    private const string StepKey = "convert_to('checkpoint/' || $1, 'UTF8')";

    /// <summary>Stores the stamp ($4) of a checkpoint's first transaction.</summary>
    public const string FirstStep = $"""
        {Current}
        INSERT INTO wv_record (partition, key, value) SELECT 0, {StepKey}, int8send($4) FROM mine
        ON CONFLICT (partition, key) DO UPDATE SET value = excluded.value
        """;

    /// <summary>Stores the next stamp ($4), unless the database has lost the previous one.</summary>
    public const string NextStep = $"""
        {Current}
        UPDATE wv_record SET value = int8send($4) FROM mine
        WHERE partition = 0 AND key = {StepKey} AND value = int8send($4 - 1)
        """;

    /// <summary>Writes records to the checkpoint.</summary>
    public const string PutRecords =
        Current
        + """

            INSERT INTO wv_record (partition, key, value)
            SELECT mine.id, changed.key, changed.value
            FROM mine, unnest($4::bytea[], $5::bytea[]) AS changed (key, value)
            ON CONFLICT (partition, key) DO UPDATE SET value = excluded.value
            """;

    /// <summary>Deletes records from the checkpoint.</summary>
    /// <remarks>
    /// The subquery looks up each key. For a join, the server reads the whole partition if its statistics
    /// are old. The addresses stay valid, because only the current checkpoint changes these rows.
    /// </remarks>
    public const string DeleteRecords =
        Current
        + """

            DELETE FROM wv_record WHERE ctid = ANY (ARRAY(
                SELECT (SELECT r.ctid FROM wv_record r WHERE r.partition = mine.id AND r.key = changed.key)
                FROM mine, unnest($4::bytea[]) AS changed (key)
            ))
            """;

    /// <summary>Deletes a range of records from the checkpoint.</summary>
    public const string DeleteRange =
        Current
        + """

            DELETE FROM wv_record r USING mine
            WHERE r.partition = mine.id AND r.key >= $4 AND r.key < $5
            """;

    /// <summary>
    /// Completes a checkpoint. Changes one row if the partition still has the given epoch, checkpoint
    /// number and stamp ($5, or 0 for none), otherwise none.
    /// </summary>
    public const string Complete = $"""
        UPDATE wv_partition SET flushed = $4, revision = greatest(revision, $4)
        WHERE id = $1 AND epoch = $2 AND checkpoint = $3
            AND ($5 = 0 OR int8send($5) = (
                SELECT value FROM wv_record WHERE partition = 0 AND key = {StepKey}
            ))
        """;

    /// <summary>
    /// Deletes log entries after revision $2 and up to revision $3: at most 20,000, and about 64 MiB.
    /// Unless $4 is true, keeps those that a follower has not read. If there is a follower, the last entry
    /// stays as an empty row. Returns the last revision, or null if there were no entries.
    /// </summary>
    public const string Trim = $"""
        WITH follower AS (
            SELECT {ReplicaStatements.Followed} AS revision
        ), portion AS (
            SELECT max(revision) AS last FROM (
                SELECT revision, sum(bytes) OVER (ORDER BY revision) - bytes AS before
                FROM (
                    SELECT revision, octet_length(batch) AS bytes FROM wv_log
                    WHERE partition = $1 AND revision > $2 AND revision <= $3
                        AND revision <= least(
                            (SELECT flushed FROM wv_partition WHERE id = $1),
                            (SELECT revision FROM follower WHERE NOT $4)
                        )
                    ORDER BY revision LIMIT 20000
                ) AS entries
            ) AS sums
            WHERE before < 67108864
        ), trimmed AS (
            DELETE FROM wv_log
            WHERE partition = $1 AND revision >= $2
                AND revision <= (SELECT last - (revision IS NOT NULL)::integer FROM portion, follower)
        ), emptied AS (
            UPDATE wv_log SET batch = ''
            WHERE partition = $1
                AND revision = (SELECT last FROM portion, follower WHERE revision IS NOT NULL)
        )
        SELECT last FROM portion
        """;
}
