using System.Text;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>Sends the results of functions to the workflows that called them.</summary>
internal static class Replies
{
    /// <summary>Name of the failure of a call that has timed out or lost a response in an attempt.</summary>
    public const string Lost = "/timeout";

    /// <summary>Name of the failure of a call whose code may have run in a failed attempt.</summary>
    public const string Threw = "/threw";

    /// <summary>Adds a message with a call's result to the commit that ends the call.</summary>
    /// <param name="caller">The waiting workflow.</param>
    /// <param name="commit">Commit that ends the call.</param>
    /// <param name="from">Partition of the commit.</param>
    /// <param name="hasSucceeded">Whether the function succeeded.</param>
    /// <param name="type">
    /// Media type, status and headers of the response, or the stack trace of the error. Null if there
    /// are none.
    /// </param>
    /// <param name="result">Response of the function, or the error as text.</param>
    /// <param name="cause">Event that triggered the function.</param>
    /// <param name="nowMs">Current time in Unix milliseconds.</param>
    public static void Reply(
        this ReplyAddress caller,
        Commit commit,
        PartitionId from,
        bool hasSucceeded,
        string? type,
        ReadOnlyMemory<byte> result,
        EventRecord cause,
        long nowMs
    ) =>
        caller.Send(
            commit,
            from,
            EventHeaders.ForReply(
                hasSucceeded,
                caller.Step,
                hasSucceeded ? "" : NameOfFailure(cause),
                type
            ),
            result,
            cause,
            nowMs
        );

    /// <summary>Adds a message for the waiting workflow to a commit that changes the call.</summary>
    public static void Send(
        this ReplyAddress caller,
        Commit commit,
        PartitionId from,
        byte[] header,
        ReadOnlyMemory<byte> payload,
        EventRecord cause,
        long nowMs
    )
    {
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Key = header,
            Payload = payload,
            OrderingKey = Encoding.UTF8.GetBytes(caller.Id),
            PartitionKey = EventHeaders.ScopeOf(caller.Id),
            // A call and its reply do not increase the cascade depth, so that a workflow can make any
            // number of calls.
            Cascade = cause.Cascade with
            {
                Depth = Math.Max(0, cause.Cascade.Depth - 1),
            },
            Context = cause.Inherited,
            CreatedMs = nowMs,
        };
        commit.AddEvent(
            EventCondition.Always,
            default,
            caller.Home == from ? null : caller.Home,
            Encoding.UTF8.GetBytes(caller.Workflow.Function),
            EventState.Ready,
            dueMs: 0,
            record.Context.Priority,
            payload.Length > MessageLimits.PayloadBytesMax
                ? commit.Detach(record, isAccepted: true)
                : record
        );
    }

    private static string NameOfFailure(EventRecord call)
    {
        if (
            call.Errors.Any(error =>
                error.Class == ErrorClass.TimedOut || LostResponses.IsNotedIn(error.Text)
            )
        )
        {
            return Lost;
        }

        return call.Errors.Any(error =>
            error.Class
                is not (
                    ErrorClass.BadPayload
                    or ErrorClass.FunctionGone
                    or ErrorClass.DepthExceeded
                )
        )
            ? Threw
            : "";
    }
}
