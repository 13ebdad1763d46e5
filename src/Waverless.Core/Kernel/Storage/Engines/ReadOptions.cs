using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>
/// Options for reads. The default value reads the latest committed state of the app's keys.
/// </summary>
/// <param name="AtLeast">
/// Revision number that the partition must have applied before the read starts. 0 does not wait. A
/// single node has always applied all acknowledged revisions.
/// </param>
/// <param name="Area">Area that contains the keys.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadOptions(ulong AtLeast = 0, KeyArea Area = KeyArea.Data)
{
    /// <summary>Options for reading system records, such as locks and timers.</summary>
    internal static ReadOptions System => new(0, KeyArea.System);

    /// <summary>
    /// Whether the read may return commits that are not durable yet
    /// (<see cref="IEarlyEvents"/>).
    /// </summary>
    internal bool IncludesUnconfirmed { get; init; }

    /// <summary>Whether the read may return commits that the node's own disk has not synced yet.</summary>
    internal bool IncludesUnsynced { get; init; }

    /// <summary>The reader's <see cref="Apps.AppGeneration"/>. Set only in a cluster.</summary>
    internal long Generation { get; init; }

    /// <summary>Null if no invocation counts the bytes that other nodes send for the read.</summary>
    internal IFetchMeter? Meter { get; init; }
}

/// <summary>Counts the bytes that a reader receives from other nodes. Thread-safe.</summary>
internal interface IFetchMeter
{
    void AddFetched(long bytes);
}
