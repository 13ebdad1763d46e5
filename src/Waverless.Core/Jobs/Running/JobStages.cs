using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv.Messages;

namespace Waverless.Events;

/// <summary>Records the start of a job or call, or ends a job that was cancelled.</summary>
internal sealed class JobStartStage(JobRuns jobs) : RunStage
{
    public override bool AppliesTo(in EventWork work) => work.Event.Job is not null;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work) =>
        BeginAsync(work.Lane, work.Event, work.Function.Address);

    public async ValueTask<EarlyEnd?> BeginAsync(
        FunctionLane lane,
        PendingEvent pending,
        FunctionAddress function
    )
    {
        // A call made by a workflow has no job status.
        if (pending.Job is not { Caller: null } job)
        {
            await jobs.BeginCallAsync(lane, pending);
            return null;
        }

        pending.Run?.Dispose();
        pending.Run = await jobs.BeginAsync(lane, pending, job);
        if (!pending.Run.IsCancelled)
        {
            return null;
        }

        var reason = $"The job that runs '{function}' was cancelled.";
        return new(new(InvocationResult.Fail(InvocationStatus.Cancelled, reason), false));
    }
}

/// <summary>Lets the erasure of a tenant cancel its jobs, its workflows and their calls.</summary>
internal sealed class ErasureStage(JobRuns jobs, EventParts parts) : RunStage
{
    public override bool AppliesTo(in EventWork work) => jobs.IsErasable(work.Event, work.Function);

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var tenant = parts.Catalog.Current.CompartmentOf(work.Lane.Address.App, work.Event.Record);
        jobs.BindToTenant(work.Event, tenant, work.Lane.Partition.Ownership.Token);
        return default;
    }
}

/// <summary>Ends the attempt of a job, and notifies the callers that wait for a job or workflow.</summary>
/// <remarks>A job's event is never batched with other events.</remarks>
internal sealed class StatusStage(JobRuns jobs) : RunStage
{
    public override bool AppliesTo(in EventWork work) =>
        work.Event.Job is not null || work.Function.Manifest.IsWorkflow;

    public override void Exit(in EventWork work) => EndAttempt(work.Lane, work.Event);

    public override void Settled(in EventWork work) => Notify(work.Lane, work.Event);

    public void EndAttempt(FunctionLane lane, PendingEvent pending)
    {
        if (pending.Run is { } run)
        {
            jobs.End(new(pending.Job?.Key ?? "", lane.Partition.Id), run);
        }
    }

    public void Notify(FunctionLane lane, PendingEvent pending)
    {
        var (home, key) = (lane.Partition.Id, pending.Record.OrderingKey);
        jobs.NotifyChanged(
            pending.Job is { } job
                ? new JobId(job.Key, home)
                : WorkflowInput.SignalOf(lane.Function, Encoding.UTF8.GetString(key.Span), home)
        );
    }
}
