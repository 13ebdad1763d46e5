using System.Threading.Tasks.Sources;
using Npgsql;
using NpgsqlTypes;
using Waverless.Kv.Logs;

namespace Waverless.Storage.Postgres.Log;

/// <summary>A log entry that is being appended. The caller can await the outcome.</summary>
internal sealed class LogEntry(
    LogHead head,
    ulong before,
    ulong revision,
    ReadOnlyMemory<byte> records
) : IValueTaskSource<LogOutcome>
{
    private ManualResetValueTaskSourceCore<LogOutcome> _source = new()
    {
        RunContinuationsAsynchronously = true,
    };

    public LogHead Head => head;

    public long Before => (long)before;

    public long Revision => (long)revision;

    public int Bytes => records.Length;

    /// <summary>
    /// Whether the entry is part of a function's transaction. Such an entry must not be appended
    /// outside of this transaction.
    /// </summary>
    public bool IsOfFunction { get; init; }

    /// <summary>
    /// Whether an attempt to store the entry got no response from the database. If true, the entry
    /// may be in the log, even if this node has since lost the partition.
    /// </summary>
    public bool MayBeStored { get; set; }

    /// <summary>Completes when the outcome is known. May be awaited only once.</summary>
    public ValueTask<LogOutcome> Task => new(this, _source.Version);

    public void Complete(LogOutcome outcome) => _source.SetResult(outcome);

    /// <summary>
    /// Appends the entry to the log. Returns the number of appended entries: 1, or 0 if the
    /// partition's epoch or revision is not the expected one.
    /// </summary>
    public async Task<int> AppendAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand(LogStatements.Append, connection)
        {
            CommandTimeout = 0,
        };
        AddTo(command.Parameters);
        return await command.ExecuteNonQueryAsync().ConfigureAwait(false);
    }

    /// <summary>Returns a batch command that appends the entry to the log.</summary>
    public NpgsqlBatchCommand ToBatchCommand()
    {
        var command = new NpgsqlBatchCommand(LogStatements.Append);
        AddTo(command.Parameters);
        return command;
    }

    private void AddTo(NpgsqlParameterCollection parameters)
    {
        parameters.Add(new NpgsqlParameter<long> { TypedValue = head.Id });
        parameters.Add(new NpgsqlParameter<long> { TypedValue = head.Epoch });
        parameters.Add(new NpgsqlParameter<long> { TypedValue = Before });
        parameters.Add(new NpgsqlParameter<long> { TypedValue = Revision });
        parameters.Add(
            new NpgsqlParameter<ReadOnlyMemory<byte>>
            {
                TypedValue = records,
                NpgsqlDbType = NpgsqlDbType.Bytea,
            }
        );
    }

    LogOutcome IValueTaskSource<LogOutcome>.GetResult(short token) => _source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<LogOutcome>.GetStatus(short token) =>
        _source.GetStatus(token);

    void IValueTaskSource<LogOutcome>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _source.OnCompleted(continuation, state, token, flags);
}
