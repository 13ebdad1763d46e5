using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;

namespace Waverless.Workflows;

/// <summary>Notifies the callers that wait for a workflow. An unneeded signal has no effect.</summary>
internal sealed class WorkflowStatusStage(JobRuns jobs) : CommonStage
{
    public override bool AppliesTo(DeployedFunction function) => function.Manifest.IsWorkflow;

    public override bool AppliesTo(in EventWork work) => work.Event.Job is null;

    public override void Settled(FunctionLane lane, PendingEvent pending)
    {
        var id = Encoding.UTF8.GetString(pending.Record.OrderingKey.Span);
        jobs.NotifyChanged(WorkflowInput.SignalOf(lane.Function, id, lane.Partition.Id));
    }
}
