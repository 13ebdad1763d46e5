using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>This node's part in ending the cascades of a version before it is replaced.</summary>
internal interface ICascadeDrain
{
    /// <summary>Waits until an app has no work, and keeps it frozen until <see cref="End"/>.</summary>
    /// <exception cref="AppRejectedException">The app still has work after the timeout.</exception>
    Task DrainAsync(string app, TimeSpan timeout, CancellationToken ct);

    /// <summary>Continues the delayed work of an app in its active version.</summary>
    void End(string app);

    /// <summary>Delays the work that would begin cascades in the active version of an app.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="isFrozen">Whether the events and calls of running cascades wait too.</param>
    void Hold(string app, bool isFrozen);

    /// <summary>Describes unfinished work of an app on this node. Returns null if there is none.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="empty">Receives the partitions that this node serves and has found empty.</param>
    Task<string?> FindWorkAsync(string app, List<int> empty);

    /// <summary>Returns the partitions that can have events of an app.</summary>
    IEnumerable<PartitionId> PartitionsOf(string app);
}
