using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Jobs;

/// <summary>Lets the erasure of a tenant cancel its jobs, its workflows and their calls.</summary>
internal sealed class ErasureStage(JobRuns jobs, EventParts parts) : CommonStage
{
    public override bool AppliesTo(DeployedFunction function) => jobs.Tenants is not null;

    public override bool AppliesTo(in EventWork work) => jobs.IsErasable(work.Event, work.Function);

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var tenant = parts.Catalog.Current.TenantOf(work.Lane.Address.App, work.Event.Record);
        jobs.BindToTenant(work.Event, tenant, work.Lane.Partition.Ownership.Token);
        return default;
    }
}

/// <summary>Notifies the callers that wait for a job.</summary>
internal sealed class JobStatusStage(JobRuns jobs) : RunStage
{
    public override bool AppliesTo(in EventWork work) => work.Event.Job is not null;

    public override void Settled(FunctionLane lane, PendingEvent pending)
    {
        if (pending.Job is { } job)
        {
            jobs.NotifyChanged(new JobId(job.Key, lane.Partition.Id));
        }
    }
}
