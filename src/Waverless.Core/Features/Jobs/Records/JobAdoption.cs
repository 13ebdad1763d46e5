using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Jobs;

/// <summary>Gives the statuses of jobs from before <c>UseTenants</c> the tenant of their events.</summary>
internal sealed class JobAdoption : ILeftoverSearch
{
    public WorkKind? Kind => null;

    public bool IsNeeded(DeployedApp app) => app.Manifest.Tenancy is not null;

    public async Task RepairAsync(LeftoverSurvey survey, DeployedApp app, bool isFound)
    {
        foreach (var home in survey.Served.Where(home => !survey.Repaired.Contains((this, home))))
        {
            await RunAsync(survey.Store, home);
            survey.Repaired.Add((this, home));
        }
    }

    private static async Task RunAsync(LayoutStore store, PartitionId home)
    {
        await foreach (var (_, (_, bytes)) in store.AllEventsAsync(home.Number))
        {
            if (
                EventRecord.Decode(bytes.Span)
                    is { PartitionKey: { } tenant, Context.Baggage.Tenant: null } record
                && JobTag.Of(record) is { } tag
                && await store.GetRecordAsync(home.Number, JobRecords.StoreKeyOf(tag.Key))
                    is { } status
                && JobScan.Read(home, status) is { Tenant: null } job
            )
            {
                // A concurrent run writes the tenant itself.
                var commit = LayoutStore.NewCommit();
                LayoutStore.Require(commit, status.Key.Span, status.Number);
                commit.Put(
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
