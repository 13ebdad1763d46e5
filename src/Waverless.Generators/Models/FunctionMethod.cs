namespace Waverless.Generators.Models;

/// <summary>A method that implements a function.</summary>
/// <param name="Address">Address of the function.</param>
/// <param name="Method">Name of the method.</param>
/// <param name="IsStatic">Whether the method is static.</param>
/// <param name="Arguments">Arguments of the call, in order.</param>
/// <param name="Response">Conversion of the return value.</param>
/// <param name="Settings">Builder calls that declare the triggers and limits.</param>
internal sealed record FunctionMethod(
    string Address,
    string Method,
    bool IsStatic,
    EquatableArray<Argument> Arguments,
    ResponseModel Response,
    EquatableArray<string> Settings
)
{
    /// <summary>Expression that finds the method by reflection.</summary>
    public string Lookup { get; init; } = "null";

    /// <summary>Expression for the builder to which the settings apply. The variable is <c>f</c>.</summary>
    public string Builder { get; init; } = "f";

    /// <summary>Type of the value that the method or its task returns. Null if there is none.</summary>
    public string? ValueType { get; init; }

    /// <summary>Input and result of a workflow. Null if the function is not a workflow.</summary>
    public WorkflowModel? Workflow { get; init; }

    /// <summary>The call of a job. Null if the method has no <c>[Job]</c>.</summary>
    public JobModel? Job { get; init; }

    /// <summary>Whether the generated handler must be asynchronous.</summary>
    public bool IsAsync =>
        Job is not null
        || Response.IsAwaited
        || Response.HasAwait
        || Arguments.Any(argument => argument.IsAwaited);
}
