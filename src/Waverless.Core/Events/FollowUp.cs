using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Creates the follow-up messages that the platform sends after an event. They are written in the
/// same commit that completes the event.
/// </summary>
internal static class FollowUp
{
    /// <summary>Adds a message to a commit, and returns the message's event record.</summary>
    /// <param name="commit">Commit that ends the event.</param>
    /// <param name="from">Partition of the commit.</param>
    /// <param name="target">Function that receives the message.</param>
    /// <param name="payload">Payload of the message.</param>
    /// <param name="tag">Marks the purpose of the message, in <see cref="EventRecord.Key"/>.</param>
    /// <param name="cause">The event that the commit ends.</param>
    /// <param name="nowMs">Current time in Unix milliseconds.</param>
    public static EventRecord Add(
        Commit commit,
        PartitionId from,
        FunctionAddress target,
        ReadOnlyMemory<byte> payload,
        byte[] tag,
        EventRecord cause,
        long nowMs
    )
    {
        var depth = cause.Cascade.Depth + 1;
        var isTooDeep = depth > CascadeLimits.DepthMax;
        var home = new PartitionId(target.App, 0);
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Key = tag,
            Payload = payload,
            Cascade = cause.Cascade with { Depth = depth },
            Trace = cause.Trace,
            CreatedMs = nowMs,
            LastError = isTooDeep ? CascadeLimits.DepthExceeded : null,
        };
        commit.AddEvent(
            EventCondition.Always,
            default,
            home == from ? null : home,
            Encoding.UTF8.GetBytes(target.Function),
            isTooDeep ? EventState.Dead : EventState.Ready,
            dueMs: 0,
            EventPosition.NormalPriority,
            record
        );
        return record;
    }
}
