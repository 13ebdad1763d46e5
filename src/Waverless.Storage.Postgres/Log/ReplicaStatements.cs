namespace Waverless.Storage.Postgres.Log;

/// <summary>SQL with which nodes follow the log of a partition ($1) that they do not own.</summary>
/// <remarks>
/// The record <c>follower/PARTITION/NODE</c> has the last revision that the node has read, and the number of
/// the checkpoint at that time. <see cref="LogStatements.Trim"/> keeps the later entries. It always deletes
/// the oldest entries, so a row with the follower's revision proves that no later entry is missing.
/// </remarks>
internal static class ReplicaStatements
{
    /// <summary>
    /// The oldest revision of a running follower, or null. A follower is given up after 1,024 checkpoints
    /// without progress, which cover about 4 GiB.
    /// </summary>
    public const string Followed = """
        (SELECT min(state[1]) FROM wv_partition own, wv_node n, LATERAL (
            SELECT string_to_array(convert_from((
                SELECT value FROM wv_record
                WHERE partition = 0 AND key = convert_to('follower/' || own.id || '/' || n.node, 'UTF8')
            ), 'UTF8'), ' ')::bigint[] AS state
        ) AS follower
        WHERE own.id = $1 AND n.present AND own.checkpoint - state[2] <= 1024)
        """;

    /// <summary>Precedes <see cref="LogStatements.Trim"/>, so that it sees a new follower.</summary>
    public const string LockToTrim = $"SELECT pg_advisory_xact_lock_shared({LockKey})";

    /// <summary>Precedes <see cref="Begin"/>.</summary>
    public const string LockToBegin = $"SELECT pg_advisory_xact_lock({LockKey})";

    /// <summary>Deletes the records of followers that are no longer running.</summary>
    public const string Clean = """
        DELETE FROM wv_record
        WHERE partition = 0 AND key > convert_to('follower/' || $1 || '/', 'UTF8')
            AND key < convert_to('follower/' || $1 || '0', 'UTF8') AND key <> ALL (
                SELECT convert_to('follower/' || $1 || '/' || node, 'UTF8') FROM wv_node WHERE present
            )
        RETURNING key
        """;

    /// <summary>
    /// Makes a node ($2) a follower at the revision of the checkpoint, and returns the columns of
    /// <see cref="Continues"/> for it. An empty entry takes the place of the deleted one with that revision.
    /// </summary>
    public const string Begin = $"""
        WITH p AS (
            SELECT id, epoch, flushed, checkpoint FROM wv_partition WHERE id = $1 FOR SHARE
        ), marked AS (
            INSERT INTO wv_log (partition, revision, batch) SELECT id, flushed, '' FROM p WHERE flushed > 0
            ON CONFLICT DO NOTHING
        ), registered AS (
            INSERT INTO wv_record (partition, key, value)
            SELECT 0, {Key}, convert_to(flushed || ' ' || checkpoint, 'UTF8') FROM p
            ON CONFLICT (partition, key) DO UPDATE SET value = excluded.value
        ), identified AS (
            {EpochStatements.Identify}
        )
        SELECT epoch, (TABLE identified), flushed FROM p
        """;

    /// <summary>Returns a row if the checkpoint has reached a revision ($2).</summary>
    public const string HasCheckpoint =
        "SELECT id FROM wv_partition WHERE id = $1 AND flushed >= $2";

    /// <summary>Stores the revision ($3) that a node ($2) has read.</summary>
    public const string Advance = $"""
        INSERT INTO wv_record (partition, key, value)
        SELECT 0, {Key}, convert_to($3 || ' ' || checkpoint, 'UTF8') FROM wv_partition WHERE id = $1
        ON CONFLICT (partition, key) DO UPDATE SET value = excluded.value
        """;

    public const string End = $"DELETE FROM wv_record WHERE partition = 0 AND key = {Key}";

    /// <summary>
    /// Returns the current epoch, its id and the last revision, if the log has the commits of a replica and
    /// all entries after its revision ($2). Must follow the read of these entries in the same transaction.
    /// </summary>
    public const string Continues = $"""
        SELECT epoch, {EpochStatements.CurrentId}, {LogStatements.Head} FROM wv_partition p
        WHERE id = $1 AND incarnation = $3 AND {EpochStatements.Reaches}
            AND (flushed = $2 OR EXISTS (SELECT FROM wv_log WHERE partition = $1 AND revision = $2))
        """;

    /// <summary>Returns the number and size of the entries after a revision ($2).</summary>
    public const string Length = """
        SELECT count(*), coalesce(sum(octet_length(batch)), 0) FROM wv_log
        WHERE partition = $1 AND revision > $2
        """;

    private const string Key = "convert_to('follower/' || $1 || '/' || $2, 'UTF8')";
    private const string LockKey = "'wv_partition'::regclass::oid::integer, $1::integer";
}
