using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Decides how the occurrences of a timer become runs.</summary>
internal static class TimerRuns
{
    /// <summary>Returns how many occurrences of a timer one commit can fire.</summary>
    /// <remarks>The ordering key separates the starts of workflows, but not their runs.</remarks>
    public static int FiringsMax(TimerRecord timer, DeployedFunction? function, int room) =>
        !timer.When.MayOverlap && function is { Manifest.IsWorkflow: true } ? 1 : room;

    /// <summary>Returns the ordering key for an occurrence of a timer whose runs may overlap.</summary>
    public static byte[] OverlapKeyOf(byte[] key, long momentMs) =>
        [.. Encoding.UTF8.GetBytes($"{momentMs}"), .. key];

    /// <summary>Adds to the commit that fires a timer for the last time.</summary>
    public static void OnLastFiring(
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
}
