using Npgsql;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// The statements that stage a commit in a function's transaction. They are sent together with
/// <c>COMMIT</c>, so a failed condition must raise an error.
/// </summary>
/// <remarks>
/// The fence against a new owner is a shared advisory lock. A shared row lock would create a multixact
/// for each commit, and could starve the new owner. The epoch is read by a second statement, whose
/// snapshot is newer than the lock. A transaction with a single snapshot must lock the row as well.
/// </remarks>
internal sealed class StagingStatements
{
    private const string Refusal = "waverless: the commit was not staged";
    private const string Ended = "waverless: the function has ended its transaction";

    private const string LiftLimits = """
        SELECT set_config('lock_timeout', '0', true), set_config('statement_timeout', '0', true),
            set_config('enable_seqscan', 'off', true)
        """;

    private readonly string _insertAll;
    private readonly string _checkAll;
    private readonly string _insert;
    private readonly string _check;
    private readonly string _checkInSnapshot;

    public StagingStatements(string schema)
    {
        var tables = Statement.Quote(schema);

        // Without the lock timeout, a deferred constraint could wait for a transaction that waits for
        // this commit's reservation. The server cannot detect that deadlock.
        _insert = $"""
            INSERT INTO {tables}.wv_log (partition, revision, batch) VALUES ($1, $2, $3)
            RETURNING pg_advisory_xact_lock_shared(tableoid::integer, (-partition)::integer),
                set_config('lock_timeout', $4, true),
                set_config('statement_timeout', '0', true),
                set_config('enable_seqscan', 'off', true)
            """;
        _check = Check("AND current_setting('transaction_isolation') = 'read committed'");
        _checkInSnapshot = Check("FOR KEY SHARE OF p");
        _insertAll = $"""
            WITH added AS (
                INSERT INTO {tables}.wv_log (partition, revision, batch) SELECT * FROM unnest($1, $2, $3)
                RETURNING pg_advisory_xact_lock_shared(tableoid::integer, (-partition)::integer)
            )
            SELECT count(*) FROM added
            """;

        // The subqueries hide the lengths of the arrays, so that the server keeps one plan.
        _checkAll = $"""
            SELECT (CASE WHEN NOT EXISTS (
                SELECT FROM {tables}.wv_partition p
                WHERE p.id = e.id AND p.epoch = e.epoch AND (p.revision >= e.revision OR (
                    SELECT true FROM {tables}.wv_log l WHERE l.partition = e.id AND l.revision = e.revision
                ))
            ) THEN '{Refusal}' END)::integer
            FROM unnest((SELECT $1), (SELECT $2), (SELECT $3)) AS e (id, epoch, revision)
            """;

        // Each condition raises its own SQLSTATE.
        string Check(string fence) =>
            $"""
                SELECT current_setting(
                    CASE WHEN NOT ($4 OR {TransactionMarks.IsIntact}) THEN '{Ended}' END
                ), (CASE WHEN NOT EXISTS (
                    SELECT FROM {tables}.wv_partition p
                    WHERE p.id = $1 AND p.epoch = $2 AND (p.revision >= $3 OR EXISTS (
                        SELECT FROM {tables}.wv_log l WHERE l.partition = $1 AND l.revision = $3
                    )) {fence}
                ) THEN '{Refusal}' END)::integer, set_config('enable_seqscan', NULL, true)
                """;
    }

    /// <summary>Returns whether an error comes from the conditions of <see cref="Check"/>.</summary>
    /// <remarks>A deferred trigger can raise any state, but only after the check has completed.</remarks>
    public static bool IsRefusal(PostgresException error, NpgsqlBatchCommand check) =>
        check.Rows == 0 && error.SqlState == PostgresErrorCodes.InvalidTextRepresentation;

    /// <summary>Returns whether <see cref="Check"/> has run in another transaction.</summary>
    public static bool HasEnded(PostgresException error, NpgsqlBatchCommand check) =>
        check.Rows == 0 && error.SqlState == PostgresErrorCodes.UndefinedObject;

    /// <summary>Like <see cref="Insert"/> and <see cref="Check"/>, for the commits of a group.</summary>
    public NpgsqlBatchCommand[] StageAll(
        List<(LogHead Head, StagedCommit Commit)> staged,
        ConfirmedRevisions confirmed
    )
    {
        LogHead[] heads =
        [
            .. staged.Select(one => one.Head).DistinctBy(head => (head.Id, head.Epoch)),
        ];
        return
        [
            Statement.Of(LiftLimits),
            Statement
                .Of(_insertAll)
                .With(staged.Select(one => -one.Head.Id).ToArray())
                .With(staged.Select(one => one.Commit.Ticket).ToArray())
                .With(staged.Select(one => one.Commit.Encoded).ToArray()),
            Statement
                .Of(_checkAll)
                .With(Array.ConvertAll(heads, head => head.Id))
                .With(Array.ConvertAll(heads, head => head.Epoch))
                .With(Array.ConvertAll(heads, confirmed.RevisionOf)),
        ];
    }

    /// <summary>Returns the statement that stores the commit and takes the fence's lock.</summary>
    public NpgsqlBatchCommand Insert(LogHead head, StagedCommit commit, bool isChecked) =>
        Statement
            .Of(_insert)
            .With(-head.Id)
            .With(commit.Ticket)
            .With(commit.Encoded)
            .With(isChecked ? "0" : "100ms");

    /// <summary>Returns a statement that fails if the epoch has ended or a revision is lost.</summary>
    /// <remarks>It also checks the mark of the transaction, unless the release of a savepoint does.</remarks>
    public NpgsqlBatchCommand Check(
        LogHead head,
        long revision,
        bool hasSnapshot,
        bool hasSavepoint
    ) =>
        Statement
            .Of(hasSnapshot ? _checkInSnapshot : _check)
            .With(head.Id)
            .With(head.Epoch)
            .With(revision)
            .With(hasSavepoint);
}
