using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>Splits a batch that another node or partition must run. Batches cannot be sent.</summary>
/// <remarks>An event with a large payload also runs alone, so that a batch needs little memory.</remarks>
internal sealed class SplitStage(EventParts parts, IEventPlacer? placer) : RunStage
{
    public override bool AppliesTo(in EventWork work) => work.Batch is not null;

    public override async ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var app = work.Function.App;
        var events = work.Batch!.Pending;
        var mustSplit =
            placer?.MustRunRemotely(work.Function) == true
            || (
                events.Count > 1
                && work.HasEvent(0, static (_, one) => one.Record.Stored is not null)
            )
            || (
                events.Count > 1
                && MisplacedEvents.ArePossible(app)
                && await MisplacedEvents.AnyAsync(parts, app, work.Lane, events)
            );
        return mustSplit ? EarlyEnd.Singly : null;
    }
}

/// <summary>Forwards an event whose key selects another partition.</summary>
internal sealed class ForwardStage(EventParts parts) : CommonStage
{
    public override bool AppliesTo(in EventWork work) =>
        MisplacedEvents.ArePossible(work.Function.App)
        && work.Batch is null or { Pending.Count: 1 };

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work) =>
        MisplacedEvents.ForwardAsync(parts, work.Function.App, work.Lane, work.Event);
}

/// <summary>Runs an event on another node if the cluster selects one.</summary>
internal sealed class RemoteStage(
    EventParts parts,
    OwnerStage owners,
    StartStage starts,
    IEventPlacer? placer
) : CommonStage
{
    public override bool AppliesTo(DeployedFunction function) => placer is not null;

    public override bool AppliesTo(in EventWork work) => work.Batch is null;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        work.Event.RemoteNode = null;
        if (work.Event.Suspicion.IsExhausted)
        {
            return default;
        }

        var home = work.Lane.Partition.Id;
        var place = work.Handout is { } handout
            ? CallPlace.On(handout.Node)
            : placer!.PlaceOf(work.Function, home, work.Event.Record, work.Lane.Queue);
        return place.IsLocal ? default : RunAsync(placer!, place, work);
    }

    private async ValueTask<EarlyEnd?> RunAsync(IEventPlacer nodes, CallPlace place, EventWork work)
    {
        var (function, lane, pending, _, _) = work;
        await DurabilityStage.WaitAsync(parts.Engine, lane.Partition, pending.Position.Revision);
        var dropped = owners.AppliesTo(work) ? await owners.EnterAsync(work) : null;
        var isPlaced = place.Node is not null;
        pending.RemoteNode = place.Node?.Value ?? 0;
        if (
            (dropped ?? await starts.StartAsync(lane, pending, function.Address, isPlaced)) is
            { } cancelled
        )
        {
            return cancelled;
        }

        pending.Permit?.Begin();
        var home = lane.Partition.Id;
        var ends = pending.Run?.WaitToken ?? parts.Stopping;
        lane.Queue.BeginRemoteRun(nodes.CountNodes(function));
        try
        {
            var outcome = await nodes.RunAsync(
                place,
                function,
                lane.Function,
                pending,
                home,
                work.Handout,
                ends
            );
            pending.RemoteNode = outcome is null ? null : pending.RemoteNode;
            return outcome is null ? null : new(outcome);
        }
        finally
        {
            lane.Queue.EndRemoteRun();
        }
    }
}
