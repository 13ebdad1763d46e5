using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Replaces a key event with one copy for each node, and drops the copies of lost nodes.</summary>
/// <remarks>Each copy is an event of its own, so it takes effect once, and is retried alone.</remarks>
internal sealed partial class EveryNodeStage(EventParts parts, IEventPlacer? placer) : CommonStage
{
    private static readonly EarlyEnd Dropped = new(
        new(InvocationResult.Completed(), CompletionCommitted: false)
    );

    /// <summary>Returns false for an event that needs copies, and for the copy of another node.</summary>
    public static bool MayRunOn(uint node, DeployedFunction function, EventRecord record) =>
        !function.Manifest.IsOnEveryNode || !record.Kind.IsKeyChange() || record.Node == node;

    public override bool AppliesTo(DeployedFunction function) => function.Manifest.IsOnEveryNode;

    public override bool AppliesTo(in EventWork work) => work.Event.Record.Kind.IsKeyChange();

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var record = work.Event.Record;
        if (placer is null)
        {
            // A single node can have the copies of a cluster whose data it has imported.
            return record.Node == 0 ? default : Drop(work);
        }

        if (placer.NodesOf(work.Function) is not { } nodes)
        {
            return new(EarlyEnd.Later);
        }

        if (record.Node == 0)
        {
            return nodes.Count == 0 ? new(EarlyEnd.Later) : CopyAsync(work, nodes);
        }

        return nodes.Contains(new(record.Node)) ? default : Drop(work);
    }

    [LoggerMessage(
        2230,
        LogLevel.Warning,
        "The event {Event} of {Function} does not run on node {Node}, which is down or no longer matches."
    )]
    private static partial void LogDropped(
        ILogger logger,
        EventId @event,
        FunctionAddress function,
        uint node
    );

    private ValueTask<EarlyEnd?> Drop(in EventWork work)
    {
        LogDropped(parts.Logger, work.Event.Id, work.Function.Address, work.Event.Record.Node);
        return new(Dropped);
    }

    private async ValueTask<EarlyEnd?> CopyAsync(EventWork work, List<NodeId> nodes)
    {
        var lane = work.Lane;
        var pending = work.Event;
        var commit = new Commit { Ownership = lane.Partition.Ownership };
        commit.RequireEvent(lane.Utf8Function, pending.State, pending.Position);
        commit.Complete(lane.Utf8Function, pending.State, pending.Position);

        var record = pending.Record;
        var copy = record with
        {
            Source = null,
            KeyRevision = record.KeyRevision == 0 ? pending.Id.Revision : record.KeyRevision,

            // A caller that waits for the response of the first events must not count the copies.
            Cascade = record.Cascade with
            {
                Depth = record.Cascade.Depth + 1,
            },
        };
        foreach (var node in nodes)
        {
            commit.AddEvent(
                EventCondition.Always,
                default,
                null,
                lane.Utf8Function,
                EventState.Ready,
                dueMs: 0,
                pending.Position.Priority,
                copy with
                {
                    Node = node.Value,
                }
            );
        }

        // The condition fails if a commit with an unknown result has stored the copies.
        var status = await parts.Records.TryCommitAsync(lane.Partition.Id, commit);
        return status is CommitStatus.Committed or CommitStatus.ConditionFailed
            ? EarlyEnd.Completed
            : EarlyEnd.Later;
    }
}
