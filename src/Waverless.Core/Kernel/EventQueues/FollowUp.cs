using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Events;

/// <summary>
/// Creates the follow-up messages that the platform sends after an event. They are written in the
/// same commit that completes the event.
/// </summary>
internal static class FollowUp
{
    /// <summary>Returns the partition and the partition key of a follow-up message.</summary>
    /// <param name="catalog">Deployed apps.</param>
    /// <param name="source">Function of the event that has ended.</param>
    /// <param name="cause">The event that has ended.</param>
    /// <param name="target">Function that receives the message.</param>
    /// <param name="payload">Payload that can contain the key that the target declares.</param>
    public static (PartitionId Home, string? Key) PlaceOf(
        CatalogSnapshot catalog,
        FunctionAddress source,
        EventRecord cause,
        FunctionAddress target,
        ReadOnlySpan<byte> payload
    )
    {
        if (
            !catalog.TryFind(target.App, target.Function, out var function)
            || !function.App.Manifest.IsKeyed
        )
        {
            return (new PartitionId(target.App, 0), null);
        }

        var inherited =
            source.App != target.App ? null
            : function.App.TryFind(source.Function, out var ended) ? WorkKeys.Of(ended, cause)
            : cause.PartitionKey;
        if (function.App.Manifest.HasTenants)
        {
            inherited ??= cause.Context.Baggage.Tenant;
        }

        var (key, layout) = (WorkKeys.Of(function, payload, inherited), function.App.Partitions);
        return (layout.IdOfValue(layout.IsKeyed ? key : null), key);
    }

    /// <summary>Adds a message to a commit, and returns the message's event record.</summary>
    /// <param name="commit">Commit that ends the event.</param>
    /// <param name="from">Partition of the commit.</param>
    /// <param name="target">Function that receives the message.</param>
    /// <param name="place">Result of <see cref="PlaceOf"/>.</param>
    /// <param name="payload">Payload of the message.</param>
    /// <param name="tag">Marks the purpose of the message, in <see cref="EventRecord.Key"/>.</param>
    /// <param name="cause">The event that the commit ends.</param>
    /// <param name="nowMs">Current time in Unix milliseconds.</param>
    /// <param name="depthMax">Cascade depth above which the message is a dead letter.</param>
    /// <param name="origin">The value of <see cref="EventRecord.StartedBy"/>.</param>
    /// <param name="isLarge">Whether the payload is stored as a blob.</param>
    public static EventRecord Add(
        Commit commit,
        PartitionId from,
        FunctionAddress target,
        (PartitionId Home, string? Key) place,
        ReadOnlyMemory<byte> payload,
        byte[] tag,
        EventRecord cause,
        long nowMs,
        int depthMax = CascadeLimits.DepthMax,
        string? origin = null,
        bool isLarge = false
    )
    {
        var depth = cause.Cascade.Depth + 1;
        var isTooDeep = depth > depthMax;
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Key = tag,
            PartitionKey = place.Key,
            Payload = payload,
            Cascade = cause.Cascade with { Depth = depth },
            Context = cause.Inherited.For(place.Key),
            CreatedMs = nowMs,
            StartedBy = origin,
            LastError = isTooDeep ? CascadeLimits.DepthExceeded : null,
        };
        commit.AddEvent(
            EventCondition.Always,
            default,
            place.Home == from ? null : place.Home,
            Encoding.UTF8.GetBytes(target.Function),
            isTooDeep ? EventState.Dead : EventState.Ready,
            dueMs: 0,
            record.Context.Priority,
            isLarge ? commit.Detach(record, isAccepted: true) : record
        );
        return record;
    }
}
