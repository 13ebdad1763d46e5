namespace Waverless.Runtime;

/// <summary>A part of an invocation with its own transaction, such as the step of a workflow.</summary>
internal abstract class NestedTransaction
{
    private static readonly AsyncLocal<NestedTransaction?> Running = new();

    /// <summary>The context through which services join the part. Null if the part has ended.</summary>
    public abstract FunctionContext? Context { get; }

    /// <summary>Returns the part to which the calling code belongs. Null if there is none.</summary>
    public static NestedTransaction? In(FunctionContext invocation) =>
        Running.Value is { } part && part.BelongsTo(invocation) ? part : null;

    /// <summary>Adds the calling asynchronous method, and the code that it calls, to this part.</summary>
    protected void MakeCurrent() => Running.Value = this;

    protected abstract bool BelongsTo(FunctionContext invocation);
}
