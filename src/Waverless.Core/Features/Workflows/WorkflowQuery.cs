namespace Waverless.Workflows;

/// <summary>Specifies which workflows to list. Immutable.</summary>
public sealed record WorkflowQuery
{
    /// <summary>Maximum value of <see cref="Limit"/>.</summary>
    public const int PageMax = 1_000;

    /// <summary>Name of the app. Null for all apps.</summary>
    public string? App { get; init; }

    /// <summary>Name of the function. Null for all functions.</summary>
    public string? Function { get; init; }

    /// <summary>State of the workflows. Null for all states.</summary>
    public WorkflowState? State { get; init; }

    /// <summary>Text with which the ids begin. Case-sensitive. Null for all ids.</summary>
    public string? IdPrefix { get; init; }

    /// <summary>Maximum number of workflows.</summary>
    /// <value>1 to <see cref="PageMax"/>. Default: 100.</value>
    public int Limit { get; init; } = 100;

    /// <summary>
    /// <see cref="WorkflowPage.Next"/> of the previous page. Null for the first page.
    /// </summary>
    public string? After { get; init; }
}

/// <summary>A page of workflows.</summary>
/// <param name="Workflows">The workflows.</param>
/// <param name="Next">
/// Value of <see cref="WorkflowQuery.After"/> for the next page. Null if there are no more workflows. A page
/// can have fewer workflows than requested even if more exist.
/// </param>
public sealed record WorkflowPage(IReadOnlyList<Workflow> Workflows, string? Next);
