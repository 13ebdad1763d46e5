using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Keeps the delayed events from <see cref="EventPosition.HeldMs"/> on, and passes them to their lanes as
/// <see cref="EventTraits.Merged"/> events. A node has at most one holder.
/// </summary>
internal interface IEventHolder : IPlugin
{
    /// <summary>Creates the state of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="precedes">Returns whether a function has an earlier event with the same key.</param>
    IPartitionHolder Open(OwnedPartition partition, Func<string, PendingEvent, bool> precedes);

    /// <summary>Returns the key by which a merged message is ordered in its lane.</summary>
    KvKey OrderingKeyOf(EventRecord message, string? partitionKey);
}

/// <summary>The held events of one partition. Thread-safe.</summary>
internal interface IPartitionHolder : IDisposable
{
    /// <summary>Reports a new held event, or with null those that a function has on disk.</summary>
    void Add(string function, EventPosition? position);

    /// <summary>Reports a commit that has removed events.</summary>
    void OnCommitted(Commit commit);

    /// <summary>Continues after the partition has been opened, or after its work has been held.</summary>
    void Wake();

    /// <summary>Returns whether a held event can replace an event of a lane, or be replaced by it.</summary>
    bool Affects(string function, PendingEvent pending);

    /// <summary>Gives the events of a run their last records. No held event replaces them later.</summary>
    ValueTask<HeldClaim> ClaimAsync(string function, List<PendingEvent> events);
}

/// <summary>Tells when claimed events can run. A wait uses no attempt.</summary>
internal enum HeldClaim
{
    Now,
    Later,
    Singly,
}
