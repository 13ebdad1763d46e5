using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Logs;

/// <summary>The store's own log, which commits of hot keys enter before it is synced. Thread-safe.</summary>
/// <remarks>After a failed sync, the store stops, because the log may lack some commits.</remarks>
internal sealed class DiskLog(EngineContext context) : ICommitLog
{
    private static readonly WriteOutcome Unknown = new(
        CommitStatus.Unknown,
        CommitRejection.StorageFailed,
        "storage: the disk did not confirm the commit; restart the node"
    );

    private volatile bool _isLost;

    // The newest revision whose sync must not wait for further commits.
    private ulong _urgent;

    public bool IsShared => false;

    public bool IsLost => _isLost;

    public bool KeepsScheduler => false;

    public WriteOutcome ReadOutcome => WriteOutcome.Written;

    // Their records are in the log, which the next start may replay.
    public WriteOutcome UnsentOutcome => Unknown;

    /// <summary>Lets no sync up to a revision wait for further commits.</summary>
    public void Hurry(ulong revision)
    {
        Interlocked.Exchange(ref _urgent, revision);
        context.LogSync.Hurry();
    }

    public WriteOutcome Unavailable() => EngineContext.Stopped;

    public WriteOutcome Apply(RecordBatch batch) => context.WriteUnsynced(batch);

    public ValueTask<LogOutcome> AppendAsync(
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within = null,
        long[]? tickets = null
    ) => new(context.LogSync.RequestAsync(isUrgent: Volatile.Read(ref _urgent) > before));

    public ValueTask<WriteOutcome> WriteAsync(
        RecordBatch batch,
        ulong before,
        ulong revision,
        IExternalTransaction within
    ) => new(Partition.CommitRows(within) ?? context.Write(batch));

    public WriteOutcome OutcomeOf(LogOutcome outcome) =>
        outcome == LogOutcome.Written ? WriteOutcome.Written : Unknown;

    public void MarkLost(LogOutcome outcome) => Stop(Unknown);

    public void Crash(Exception failure) => Stop(Unknown with { Reason = $"{failure}" });

    private void Stop(in WriteOutcome cause)
    {
        context.Track(cause);
        _isLost = true;
    }
}
