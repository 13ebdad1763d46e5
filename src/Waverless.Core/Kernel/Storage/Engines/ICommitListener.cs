using System.ComponentModel;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Receives committed events in memory, so that their functions start without a disk read.
/// </summary>
/// <remarks>
/// The engine calls the listener once for each commit that contains events, completions or deadlines
/// (<see cref="StorageRules.MustAnnounce"/>). Calls are
/// in revision order per partition. Each call occurs after the commit reaches the configured
/// durability and before <c>CommitAsync</c> returns. An engine with a shared log may call the
/// listener before the log confirms the commit.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ICommitListener
{
    /// <summary>Processes a commit. Must not block, throw or keep the arguments.</summary>
    /// <param name="p">Partition that the commit changed.</param>
    /// <param name="revision">Revision of the commit.</param>
    /// <param name="commit">The commit. Valid only during the call.</param>
    /// <param name="skippedOrdinals">
    /// Ordinals, in ascending order, of the events that were not stored because their condition was
    /// not met.
    /// </param>
    void OnCommitted(
        PartitionId p,
        Revision revision,
        Commit commit,
        ReadOnlySpan<int> skippedOrdinals
    );
}
