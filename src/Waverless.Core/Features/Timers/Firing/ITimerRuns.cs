using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Decides how a timer and its runs depend on each other.</summary>
internal interface ITimerRuns : IPlugin
{
    /// <summary>Returns whether a due timer must wait if its previous run has not ended.</summary>
    bool AwaitsPrevious(PartitionId partition, byte[] key, TimerRecord timer);

    /// <summary>Returns how many occurrences of a timer one commit can fire.</summary>
    int FiringsMax(TimerRecord timer, DeployedFunction? function, int room);

    /// <summary>Returns the ordering key for an occurrence of a timer whose runs may overlap.</summary>
    byte[] OverlapKeyOf(byte[] key, long momentMs);

    /// <summary>Adds to the commit that fires a timer for the last time.</summary>
    void OnLastFiring(
        Commit commit,
        CatalogSnapshot catalog,
        PartitionId partition,
        TimerRecord timer
    );

    /// <summary>Adds to the commit that changes or deletes a declared timer.</summary>
    void OnReplaced(Commit commit, string app, ReadOnlySpan<byte> key);
}

/// <summary>Makes a timer wait for its runs, and end its events when it is changed.</summary>
internal sealed class OwnedTimerRuns : ITimerRuns
{
    public bool AwaitsPrevious(PartitionId partition, byte[] key, TimerRecord timer) => true;

    // The ordering key separates the starts of workflows, but not their runs.
    public int FiringsMax(TimerRecord timer, DeployedFunction? function, int room) =>
        !timer.When.MayOverlap && function is { Manifest.IsWorkflow: true } ? 1 : room;

    public byte[] OverlapKeyOf(byte[] key, long momentMs) =>
        [.. Encoding.UTF8.GetBytes($"{momentMs}"), .. key];

    public void OnLastFiring(
        Commit commit,
        CatalogSnapshot catalog,
        PartitionId partition,
        TimerRecord timer
    )
    {
        if (TimerChange.PlaceOf(catalog, partition, timer).Home != partition)
        {
            commit.Put(TimerKeys.Sent, default, KeyArea.System);
        }
    }

    public void OnReplaced(Commit commit, string app, ReadOnlySpan<byte> key) =>
        TimerOwner.End(commit, app, key);
}
