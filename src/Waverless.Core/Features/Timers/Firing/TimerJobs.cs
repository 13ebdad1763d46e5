using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Timers;

/// <summary>
/// Turns the occurrences of a timer into jobs, if its function is a method with <c>[Job]</c>.
/// </summary>
internal static class TimerJobs
{
    /// <summary>
    /// Time for which the id of a timer's last job is kept. It outlasts the longest interval.
    /// </summary>
    private const long LastLifetimeMs = 400 * TimeSpan.MillisecondsPerDay;

    /// <summary>
    /// Returns whether a timer enqueues jobs. A timer for each tenant first starts other timers.
    /// </summary>
    public static bool AppliesTo(DeployedFunction? function, ReadOnlySpan<byte> timer) =>
        function is { Manifest.Traits.IsJob: true }
        && !(TimerKeys.IsDeclared(timer) && function.TenantTimer is not null);

    /// <summary>
    /// Returns the event of an occurrence as a job, and adds the job's records to a commit.
    /// </summary>
    /// <param name="commit">The commit that fires the timer.</param>
    /// <param name="function">Function of the timer.</param>
    /// <param name="timer">The partition and the key of the timer, and whether it repeats.</param>
    /// <param name="home">Partition of the event.</param>
    /// <param name="occurrence">The event that an ordinary function would get.</param>
    public static EventRecord Add(
        Commit commit,
        DeployedFunction function,
        (PartitionId Partition, byte[] Key, bool Repeats) timer,
        PartitionId home,
        EventRecord occurrence
    )
    {
        var records = function.Plan.Find<JobResults>()!.Records;
        var baggage = occurrence.Context.Baggage;
        var tag = new JobTag(JobId.KeyFor(baggage.Tenant, records.NewKey())).OwnedBy(baggage);
        var name = TimerFiring.Of(occurrence)!.Name.ReplaceLineEndings(" ");
        var job = occurrence with
        {
            Kind = EventKind.Message,
            Key = tag.Encode(),
            StartedBy = new JobOrigin(JobOrigin.Timer, name).Encode(),
        };

        // A job in another partition gets its status when it arrives.
        if (home == timer.Partition)
        {
            records.Enqueued(commit, home, function.Address.Function, job, tag, dueMs: 0);
        }

        if (timer.Repeats)
        {
            // The deletion also removes the deadline of the previous id.
            var last = TimerKeys.StartedBy(timer.Key);
            var id = Encoding.UTF8.GetBytes(new JobId(tag.Key, home).ToString());
            commit.Delete(last, KeyArea.System);
            commit.PutFor(last, id, LastLifetimeMs, KeyArea.System);
        }

        return job;
    }

    /// <summary>Returns the id of the last job that a timer has enqueued. Null if there is none.</summary>
    public static async ValueTask<JobId?> FindLastAsync(RecordReader timers, byte[] timer) =>
        await timers.ReadRecordAsync(TimerKeys.StartedBy(timer), default) is { } stored
        && JobId.TryParse(Encoding.UTF8.GetString(stored.Span), out var id)
            ? id
            : null;

    /// <summary>
    /// Returns the status of a timer's last job. Null if there is none, or if it has expired.
    /// </summary>
    /// <param name="timers">Reads the partition of the timer.</param>
    /// <param name="jobs">Reads the partition of the timer's jobs.</param>
    /// <param name="timer">Key of the timer.</param>
    public static async ValueTask<Job?> ReadLastAsync(
        RecordReader timers,
        RecordReader jobs,
        byte[] timer
    ) =>
        await FindLastAsync(timers, timer) is { } id
        && await jobs.ReadRecordAsync(JobRecords.StoreKeyOf(id.Key), default) is { } status
            ? JobJson.Read(id, status)
            : null;
}
