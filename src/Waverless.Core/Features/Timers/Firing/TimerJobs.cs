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
    /// Returns whether a timer enqueues jobs. A timer for each tenant first starts other timers.
    /// </summary>
    public static bool AppliesTo(
        CommitPipeline commits,
        FunctionAddress address,
        ReadOnlySpan<byte> timer
    ) =>
        commits.Catalog.TryFind(address.App, address.Function, out var function)
            ? function.Manifest.Traits.IsJob
                && !(TimerKeys.IsDeclared(timer) && function.TenantTimer is not null)
            : commits.Queues.Remote?.IsJob(address) == true;

    /// <summary>
    /// Returns the event of an occurrence as a job, and adds the job's records to a commit.
    /// </summary>
    /// <param name="commit">The commit that fires the timer.</param>
    /// <param name="catalog">Deployed apps.</param>
    /// <param name="function">Name of the timer's function.</param>
    /// <param name="timer">The partition and the key of the timer, and whether it repeats.</param>
    /// <param name="home">Partition of the event.</param>
    /// <param name="occurrence">The event that an ordinary function would get.</param>
    public static EventRecord Add(
        Commit commit,
        CatalogSnapshot catalog,
        string function,
        (PartitionId Partition, byte[] Key, bool Repeats) timer,
        PartitionId home,
        EventRecord occurrence
    )
    {
        var records = catalog.Plugins.Find<JobResults>()!.Records;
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
            records.Enqueued(commit, home, function, job, tag, dueMs: 0);
        }

        if (timer.Repeats)
        {
            var id = Encoding.UTF8.GetBytes(new JobId(tag.Key, home).ToString());
            TimerRuns.SetLast(commit, timer.Key, id);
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
