namespace Waverless.Workflows;

/// <summary>State of a workflow. The values are part of the disk format.</summary>
public enum WorkflowState
{
    /// <summary>The workflow is running or waiting.</summary>
    Running = 0,

    /// <summary>
    /// The code no longer matches the history or has thrown an unexpected exception. To
    /// continue the workflow, deploy corrected code or call <see cref="IWorkflows.RetryAsync"/>.
    /// </summary>
    NeedsAttention = 1,

    /// <summary>The workflow completed successfully.</summary>
    Succeeded = 2,

    /// <summary>The workflow threw an exception.</summary>
    Failed = 3,

    /// <summary>The workflow was cancelled.</summary>
    Cancelled = 4,

    /// <summary>The workflow was terminated without running its compensations.</summary>
    Terminated = 5,
}
