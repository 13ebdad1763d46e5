using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Creates the two messages of a delayed start whose sender cannot write the status.</summary>
/// <remarks>The first stores the status at once, so that the workflow accepts events meanwhile.</remarks>
internal static class DelayedStarts
{
    public static WorkflowInput StartAt(DateTimeOffset now) =>
        WorkflowMessage.StartOf(now) with
        {
            Name = WorkflowMessage.Announced,
        };

    public static Message AnnouncementOf(Message message, WorkflowInput start, bool restarts) =>
        message with
        {
            Payload = restarts ? message.Payload : default,
            Options = message.Options with { Delay = TimeSpan.Zero },
            Request = WorkflowMessage
                .Announce(start.Step, restarts ? message.Options.Delay : null)
                .Encode(),
        };

    /// <summary>Splits a delayed start of host code. Returns any other message unchanged.</summary>
    public static Message[] Split(Message message, DateTimeOffset now)
    {
        if (!message.Options.HasDelay || !WorkflowInput.IsStartIn(message.Request.Span))
        {
            return [message];
        }

        var restarts = message.Request.Span.SequenceEqual(WorkflowMessage.Restart.Encode());
        var start = StartAt(now);
        return
        [
            AnnouncementOf(message, start, restarts),
            message with
            {
                Request = start.Encode(),
            },
        ];
    }
}
