using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Jobs;

/// <summary>Keeps the status or the caller of a job in step with the job's event.</summary>
internal sealed class JobTransfer(JobRecords jobs) : IEventMover, IEventRecords
{
    public async ValueTask AppendAsync(EventForwarding events, EventMove move, Commit commit)
    {
        if (move.Partition != events.At && move.Stored.Job is { } job)
        {
            var key = job.Caller?.AttemptKeyOf(move.Record) ?? JobRecords.StoreKeyOf(job.Key);
            await events.CopyAsync(new KvKey(key), move.Partition, commit);
        }
    }

    /// <summary>Returns the job statuses without a tenant whose events are the tenant's.</summary>
    /// <remarks>A status without an event can be any tenant's, and is reported as missing work.</remarks>
    public async IAsyncEnumerable<KvEntry> FindUnclaimedAsync(
        IScopeReader scope,
        string tenant,
        CatalogSnapshot catalog
    )
    {
        var others = new HashSet<string?>();
        HashSet<string?>? own = null;
        await foreach (
            var entry in scope.ScanAsync(KvRange.Prefix(new(JobRecords.Prefix.ToArray())))
        )
        {
            if (JobScan.Read(scope.Id, entry) is not { Tenant: null } job)
            {
                continue;
            }

            own ??= await scope
                .EventsAsync(other =>
                    others.Add(other.Record.PartitionKey is null ? null : other.Job?.Key)
                )
                .Select(one => one.Job?.Key)
                .ToHashSetAsync();
            var key = entry.Key.ToString()[JobRecords.Prefix.Length..];
            if (own.Contains(key))
            {
                yield return entry with
                {
                    Value = JobJson.Write(job with { Tenant = tenant }),
                };
            }
            else if (
                !others.Contains(key)
                && (
                    job.IsVisibleTo(new(tenant), catalog)
                    || !catalog.TryFind(scope.Id.App, job.Function.Function, out _)
                )
            )
            {
                scope.ReportMissing(
                    $"App '{scope.Id.App}' has job statuses from before UseTenants, which can belong to the "
                        + "tenant. They stay until 'Waverless:JobRetention' has passed."
                );
            }
        }
    }

    public byte[]? SharedKeyOf(EventRecord record) =>
        JobTag.Of(record) is { Caller: null } job ? JobRecords.StoreKeyOf(job.Key) : null;

    public void Deliver(Commit commit, OutboxTarget target, EventRecord record)
    {
        if (JobTag.Of(record) is { Caller: null } job)
        {
            jobs.Enqueued(commit, target.Partition, target.Function, record, job, target.DueMs);
        }
    }

    public void Abandon(
        Commit commit,
        PartitionId at,
        EventQuery lane,
        EventPosition position,
        EventRecord record
    )
    {
        if (JobTag.Of(record) is { Caller: { } caller })
        {
            // The calling workflow would otherwise wait forever.
            var error = Encoding.UTF8.GetBytes($"The app '{at.App}' was removed with its data.");
            commit.RequireEvent(Encoding.UTF8.GetBytes(lane.Function), lane.State, position);
            jobs.Reachable(caller, at.App, record.PartitionKey, record.CreatedMs)
                .Reply(commit, at, hasSucceeded: false, type: null, error, record, jobs.NowMs);
        }
    }
}
