namespace Waverless.Events;

/// <summary>The events of a lane that have the same priority. They are adjacent on disk.</summary>
internal sealed class LaneBand(byte priority)
{
    public byte Priority => priority;

    /// <summary>The shares by fairness key. The empty text stands for no key.</summary>
    public Dictionary<string, LaneShare> Shares { get; } = new(StringComparer.Ordinal);

    /// <summary>Number of waiting events in memory.</summary>
    /// <remarks>Excludes retries and delayed messages, which can wait behind unseen events.</remarks>
    public int Count { get; set; }

    /// <summary>The last event that was assigned to its share.</summary>
    public CommitOrder Seen { get; set; }

    /// <summary>Whether events after <see cref="Seen"/> can be on disk.</summary>
    public bool HasUnseen { get; set; }

    /// <summary>Whether the current read can miss an unseen event, which was committed later.</summary>
    public bool HasGrown { get; set; }

    public LaneShare? ShareOf(PendingEvent pending) =>
        Shares.TryGetValue(pending.Record.FairnessKey ?? "", out var share) ? share : null;
}
