using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Events;

/// <summary>
/// Forwards an event that is due in another partition than its key selects. The sender may have had an
/// earlier layout, or may lack the app.
/// </summary>
internal static class MisplacedEvents
{
    /// <summary>Returns whether the events of an app must be checked before they run.</summary>
    public static bool ArePossible(DeployedApp app) =>
        app.Declared.IsKeyed || !app.Partitions.Former.IsEmpty;

    /// <summary>Returns the outcome of an event that must not run here. Otherwise null.</summary>
    public static async ValueTask<EarlyEnd?> ForwardAsync(
        EventParts parts,
        DeployedApp app,
        FunctionLane lane,
        PendingEvent pending
    )
    {
        if (UnreadableKeys.FindError(app, lane.Function, pending.Record) is { } error)
        {
            return new(new(InvocationResult.Fail(InvocationStatus.BadPayload, error), false));
        }

        var layout = app.Partitions;
        var at = lane.Partition.Id;
        try
        {
            (var partition, pending.Record) = await EventPlacement.OfAsync(
                app,
                layout,
                parts.Engine,
                at,
                lane.Function,
                pending.Record
            );
            if (partition == at.Number)
            {
                return null;
            }

            var store = new LayoutStore(at.App, parts.Engine, parts.Tasks, parts.Stopping);
            if (
                await new EventForwarding(store, app, at.Number, layout).PrepareAsync(
                    lane.Function,
                    pending
                )
                is not { } commit
            )
            {
                return null;
            }

            commit.Ownership = lane.Partition.Ownership;
            commit.Stamp(default, parts.NowMs, 0);
            var result = await parts.Engine.CommitAsync(
                layout.IdOf(at.Number),
                commit,
                CancellationToken.None
            );
            if (result.IsCommitted || result.FailedCondition == 0)
            {
                if (pending.Record.IsOrderedMessage && !pending.Record.Has(EventTraits.Addressed))
                {
                    parts.Metrics.Unordered(at.App);
                }

                // The cascade ends when the event has run in its partition.
                pending.Record = pending.Record with
                {
                    Cascade = default,
                };
                return EarlyEnd.Completed;
            }
        }
        catch (StorageException)
        {
            // The event waits, and uses no attempt.
        }

        var reason = PartitionFence.ReasonFor(at.App);
        return new(
            new(
                InvocationResult.Fail(
                    InvocationStatus.Unavailable,
                    reason,
                    FailureCode.Repartitioned
                ),
                false
            )
        );
    }

    /// <summary>Returns whether the events of a batch must run singly, so that each is checked.</summary>
    public static async ValueTask<bool> AnyAsync(
        EventParts parts,
        DeployedApp app,
        FunctionLane lane,
        IReadOnlyList<PendingEvent> batch
    )
    {
        // Receivers and their calls have no batches, so the store is not read.
        foreach (var pending in batch)
        {
            var (partition, _) = await EventPlacement.OfAsync(
                app,
                app.Partitions,
                parts.Engine,
                lane.Partition.Id,
                lane.Function,
                pending.Record
            );
            if (
                partition != lane.Partition.Id.Number
                || UnreadableKeys.FindError(app, lane.Function, pending.Record) is not null
            )
            {
                return true;
            }
        }

        return false;
    }
}
