using System.Threading.Tasks.Sources;
using Npgsql;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;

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

    public ReadOnlyMemory<byte> Records => records;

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

    /// <summary>The staged commits that the entry replaces. Null if there are none.</summary>
    public long[]? Tickets { get; init; }

    /// <summary>Whether the entry was not stored although the epoch and the revision were right.</summary>
    public bool IsRefused { get; set; }

    /// <summary>Completes when the outcome is known. May be awaited only once.</summary>
    public ValueTask<LogOutcome> Task => new(this, _source.Version);

    public void Complete(LogOutcome outcome) => _source.SetResult(outcome);

    /// <summary>
    /// Returns a statement that appends the entry to the log. The statement inserts no row if the
    /// partition's epoch or revision is not the expected one.
    /// </summary>
    public NpgsqlBatchCommand ToStatement()
    {
        var statement = Statement
            .Of(Tickets is null ? LogStatements.Append : LogStatements.AppendStaged)
            .With(head.Id)
            .With(head.Epoch)
            .With(Before)
            .With(Revision)
            .With(records);
        return Tickets is null ? statement : statement.With(Tickets);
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
