using System.Globalization;

namespace Waverless.Workflows;

/// <summary>The message that tells a workflow that one of its calls keeps failing.</summary>
internal static class FailingCallMessage
{
    private const string MessageName = "failing";

    /// <summary>Returns the message that reports a call. Earlier releases treat it as a plain wake.</summary>
    /// <remarks>The step is in the type, because a wake with a step is a check of limits.</remarks>
    public static WorkflowInput Of(long step) =>
        new(WorkflowInputKind.Wake, 0, MessageName, step.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the step that a message reports. Null for any other message.</summary>
    public static long? StepOf(WorkflowInput message) =>
        message is { Kind: WorkflowInputKind.Wake, Name: MessageName }
        && long.TryParse(message.Type, CultureInfo.InvariantCulture, out var step)
            ? step
            : null;
}
