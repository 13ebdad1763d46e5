using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Gives the statuses of jobs from before <c>UseTenants</c> the tenant of their events.</summary>
internal static class JobAdoption
{
    public static async Task RunAsync(LayoutStore store, PartitionId home)
    {
        await foreach (var (_, (_, bytes)) in store.AllEventsAsync(home.Number))
        {
            if (
                EventRecord.Decode(bytes.Span)
                    is { PartitionKey: { } tenant, Context.Baggage.Compartment: null } record
                && JobTag.Of(record) is { } tag
                && await store.GetRecordAsync(home.Number, JobRecords.StoreKeyOf(tag.Key))
                    is { } status
                && JobScan.Read(home, status) is { Tenant: null } job
            )
            {
                // A concurrent run writes the tenant itself.
                var commit = LayoutStore.NewCommit();
                LayoutStore.Require(commit, status.Key.Span, status.Number);
                LayoutStore.Put(
                    commit,
                    KeyArea.System,
                    status with
                    {
                        Value = JobJson.Write(job with { Tenant = tenant }),
                    }
                );
                await store.TryCommitAsync(home.Number, commit);
            }
        }
    }
}
