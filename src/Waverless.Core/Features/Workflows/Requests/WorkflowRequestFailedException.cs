namespace Waverless.Workflows;

/// <summary>Reason why a request to a workflow has no reply. The values are stored.</summary>
public enum WorkflowRequestFailure
{
    /// <summary>The workflow does not exist, or its status is no longer kept.</summary>
    NotFound = 0,

    /// <summary>The workflow's code has refused the request. The message is its reason.</summary>
    Refused = 1,

    /// <summary>The data is unreadable, or the request id was used for another request.</summary>
    Invalid = 2,

    /// <summary>
    /// No reply can arrive, for example because the workflow has ended. The request may have had effects.
    /// </summary>
    Unanswered = 3,
}

/// <summary>Thrown to the caller if a workflow refuses a request or does not reply.</summary>
/// <param name="reason">Reason for the failure.</param>
/// <param name="message">Error message.</param>
public sealed class WorkflowRequestFailedException(WorkflowRequestFailure reason, string message)
    : Exception(message)
{
    /// <summary>Reason for the failure.</summary>
    public WorkflowRequestFailure Reason { get; } = reason;
}
