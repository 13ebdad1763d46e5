namespace Waverless.History;

/// <summary>Connects the calling code with the log of the invocation that runs the code.</summary>
internal abstract class AmbientLog
{
    /// <summary>Null unless the calling code belongs to an invocation whose lines are collected.</summary>
    public static InvocationLog? Current => Running.Value?.Log;

    protected static AsyncLocal<AmbientLog?> Running { get; } = new();

    /// <summary>Null after the invocation has ended.</summary>
    protected abstract InvocationLog? Log { get; }
}
