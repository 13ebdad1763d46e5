using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Decides how the occurrences of a timer become runs.</summary>
internal static class TimerRuns
{
    /// <summary>Time for which a timer's last run is recorded. It outlasts the longest interval.</summary>
    private const long LastLifetimeMs = 400 * TimeSpan.MillisecondsPerDay;

    /// <summary>Records the id of a timer's last job, or the ordering key of its last event.</summary>
    public static void SetLast(Commit commit, byte[] timer, ReadOnlySpan<byte> run)
    {
        // The deletion also removes the deadline of the previous record.
        var last = TimerKeys.StartedBy(timer);
        commit.Delete(last, KeyArea.System);
        commit.PutFor(last, run, LastLifetimeMs, KeyArea.System);
    }

    /// <summary>Returns how many occurrences of a timer one commit can fire.</summary>
    /// <remarks>The ordering key separates the starts of workflows, but not their runs.</remarks>
    public static int FiringsMax(TimerRecord timer, DeployedFunction? function, int room) =>
        !timer.When.MayOverlap && function is { Manifest.IsWorkflow: true } ? 1 : room;

    /// <summary>Returns the ordering key for an occurrence of a timer whose runs may overlap.</summary>
    public static byte[] OverlapKeyOf(byte[] key, long momentMs) =>
        [.. Encoding.UTF8.GetBytes($"{momentMs}"), .. key];

    /// <summary>Returns whether an ordering key is one of <see cref="OverlapKeyOf"/>.</summary>
    public static bool IsOverlapKey(ReadOnlySpan<byte> key) =>
        key.TrimStart("0123456789"u8) is var timer
        && timer.Length < key.Length
        && TimerKeys.IsTimer(timer);

    /// <summary>Returns how many occurrences a late timer has missed so far.</summary>
    public static int CountOverdue(TimerRecord timer, long nowMs) =>
        timer is { When.At: null, IsUnscheduled: false }
        && timer.NextMs < nowMs
        && TimerSchedule.TryCreate(timer.When, out var schedule, out _)
            ? schedule.Due(timer.NextMs, nowMs, DueOccurrences.KeptMax(timer.When)).Missed
            : 0;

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
