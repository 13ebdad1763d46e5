using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Debouncing;

/// <summary>Holds debounced events until their keys are due.</summary>
internal sealed class DebounceHolder(EventParts parts) : IEventHolder
{
    public IPartitionHolder Open(
        OwnedPartition partition,
        Func<string, PendingEvent, bool> precedes
    ) => new PartitionDebouncers(partition, parts, precedes);

    public KvKey OrderingKeyOf(EventRecord message, string? partitionKey) =>
        new(HeldEvent.ScopedKey(message, partitionKey));
}
