using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// The state of a node with which the built-in engines decide whether an idempotency key is in use. The
/// node's <see cref="ICommitListener"/> implements this interface. Thread-safe.
/// </summary>
internal interface INodeWork
{
    /// <summary>Returns whether a matching event of a function is running, or has just completed.</summary>
    bool IsRunning(PartitionId partition, string function, Func<PendingEvent, bool> matches);

    /// <summary>Returns the app if one of its functions has former names. Otherwise null.</summary>
    DeployedApp? FindRenamed(string app);

    /// <summary>Called when a read of deadlines omits a record that is kept beyond its deadline.</summary>
    void OnDeadlineSkipped(PartitionId partition, long deadlineMs);
}
