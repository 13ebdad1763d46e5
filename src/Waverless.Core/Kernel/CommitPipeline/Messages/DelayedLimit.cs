using Waverless.Apps;

namespace Waverless.Kv.Messages;

/// <summary>Limits the delayed messages that a commit sends to other partitions.</summary>
internal readonly struct DelayedLimit(IStorageEngine engine, DeferredBounds deferred)
{
    /// <summary>
    /// Returns a rejection if a delayed message targets another partition that already has the
    /// maximum number of delayed messages. Otherwise, returns null.
    /// </summary>
    /// <remarks>
    /// The store checks only the commit's own partition. Concurrent commits can exceed the maximum,
    /// so the target partition also enforces a higher, hard limit.
    /// </remarks>
    public CommitResult? Check(
        CatalogSnapshot snapshot,
        string app,
        PartitionId partition,
        Message message,
        bool isRoot
    )
    {
        if (!message.Options.IsDeferred || engine.As<IDeferredWork>() is not { } work)
        {
            return null;
        }

        var home = message.PartitionIn(snapshot, app);
        if (home == partition)
        {
            return null;
        }

        var max = deferred.For(isRoot).Messages;
        return work.DeferredIn(home).Messages >= max
            ? KvRejection.Delayed(home, max, isReserve: !isRoot)
            : null;
    }
}
