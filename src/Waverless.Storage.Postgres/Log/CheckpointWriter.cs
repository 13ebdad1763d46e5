using Npgsql;
using Waverless.Concurrency;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Writes changed records to the checkpoint of a partition in several transactions. A failure between
/// two of them does no harm, because the log still contains all changes.
/// </summary>
internal sealed class CheckpointWriter
{
    private const int RecordsMax = 1_000;
    private const int BytesMax = 1024 * 1024;
    private const int FollowerPollsMax = 20;

    public static readonly TimeSpan StatementTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan FollowerPollInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<byte[]> _keys = [];
    private readonly List<byte[]> _values = [];
    private readonly List<byte[]> _deleted = [];
    private readonly ConnectionQuota _connections;
    private readonly LogHead _head;
    private readonly long _checkpoint;
    private int _bytes;

    // Counts the transactions, so that the checkpoint stays incomplete if the database loses one.
    private long _stamp;

    private CheckpointWriter(ConnectionQuota connections, LogHead head, long checkpoint)
    {
        (_connections, _head, _checkpoint) = (connections, head, checkpoint);
    }

    /// <summary>
    /// Starts a checkpoint. Returns null if the epoch of the partition has changed, or if the database
    /// lacks the checkpoint or the entry with the given revisions.
    /// </summary>
    public static async Task<CheckpointWriter?> BeginAsync(
        ConnectionQuota connections,
        LogHead head,
        long flushed = 0,
        long appended = 0
    )
    {
        var begin = Statement
            .Of(LogStatements.BeginCheckpoint)
            .With(head.Id)
            .With(head.Epoch)
            .With(flushed)
            .With(appended);
        var fence = Statement.Of(LogStatements.LockStaging).With(head.Id);
        return await QueryAsync(connections, fence, begin) is { } checkpoint
            ? new CheckpointWriter(connections, head, checkpoint)
            : null;
    }

    public async Task AddAsync(MovedRecord change)
    {
        if (!change.End.IsEmpty)
        {
            await StepAsync(
                Fenced(LogStatements.DeleteRange)
                    .With(change.Key.ToArray())
                    .With(change.End.ToArray())
            );
            return;
        }

        if (change.Value is { } value)
        {
            _keys.Add(change.Key.ToArray());
            _values.Add(value.ToArray());
        }
        else
        {
            _deleted.Add(change.Key.ToArray());
        }

        _bytes += change.Bytes;
        if (_keys.Count + _deleted.Count >= RecordsMax || _bytes >= BytesMax)
        {
            await FlushAsync();
        }
    }

    /// <summary>
    /// Completes the checkpoint, and deletes the log entries that it replaces. Returns false if the
    /// epoch of the partition has changed, a later checkpoint has started, or records are lost.
    /// </summary>
    public async Task<bool> CompleteAsync(long revision)
    {
        await FlushAsync();
        if (await ExecuteAsync(Fenced(LogStatements.Complete).With(revision).With(_stamp)) == 0)
        {
            return false;
        }

        await TrimAsync(_connections, _head, revision, isForced: false);
        return true;
    }

    /// <inheritdoc cref="ISharedLog.PurgeAsync"/>
    public static async Task PurgeAsync(ConnectionQuota connections, LogHead head, long revision)
    {
        // A follower that misses an entry must load the whole partition again.
        const string Read = $"SELECT {ReplicaStatements.Followed}";
        await new Poll(TimeProvider.System, FollowerPollInterval)
        {
            AttemptsMax = FollowerPollsMax + 1,
        }.UntilAsync(async () =>
            !(await QueryAsync(connections, Statement.Of(Read).With(head.Id)) < revision)
        );

        await TrimAsync(connections, head, revision, isForced: true);
    }

    /// <summary>Deletes the log entries up to a revision that the checkpoint covers.</summary>
    private static async Task TrimAsync(
        ConnectionQuota connections,
        LogHead head,
        long revision,
        bool isForced
    )
    {
        long? last = 0;
        while (last < revision)
        {
            var trim = Statement
                .Of(LogStatements.Trim)
                .With(head.Id)
                .With(last.Value)
                .With(revision)
                .With(isForced);
            var wait = Statement.Of(ReplicaStatements.LockToTrim).With(head.Id);
            last = await QueryAsync(connections, wait, trim);
        }
    }

    private static async Task<long?> QueryAsync(
        ConnectionQuota connections,
        params NpgsqlBatchCommand[] statements
    )
    {
        var rows = await connections.RunAsync(
            (session, ct) =>
                session.QueryAsync(static row => row.GetFieldValue<long?>(0), ct, statements),
            StatementTimeout,
            CancellationToken.None
        );
        return rows.FirstOrDefault();
    }

    private async Task FlushAsync()
    {
        if (_keys.Count > 0)
        {
            await StepAsync(
                Fenced(LogStatements.PutRecords).With(_keys.ToArray()).With(_values.ToArray())
            );
        }

        if (_deleted.Count > 0)
        {
            await StepAsync(Fenced(LogStatements.DeleteRecords).With(_deleted.ToArray()));
        }

        _keys.Clear();
        _values.Clear();
        _deleted.Clear();
        _bytes = 0;
    }

    private Task<int> StepAsync(NpgsqlBatchCommand statement)
    {
        var step = Fenced(_stamp == 0 ? LogStatements.FirstStep : LogStatements.NextStep);
        _stamp = _stamp == 0 ? Random.Shared.NextInt64(1, long.MaxValue / 2) : _stamp + 1;
        return ExecuteAsync(statement, step.With(_stamp));
    }

    private Task<int> ExecuteAsync(params NpgsqlBatchCommand[] statements) =>
        _connections.RunAsync(
            (session, ct) => session.ExecuteAsync(ct, statements),
            StatementTimeout,
            CancellationToken.None
        );

    private NpgsqlBatchCommand Fenced(string sql) =>
        Statement.Of(sql).With(_head.Id).With(_head.Epoch).With(_checkpoint);
}
