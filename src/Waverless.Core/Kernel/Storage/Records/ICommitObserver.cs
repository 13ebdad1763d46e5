using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Receives the local commits that contain events, completions or deadlines.</summary>
internal interface ICommitObserver : IPlugin
{
    /// <summary>Must not block, throw or keep the commit, which may not be durable yet.</summary>
    void OnCommitted(PartitionId partition, ulong revision, Commit commit);
}
