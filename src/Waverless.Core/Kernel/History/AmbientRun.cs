using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>Connects the calling code with the invocation that runs the code.</summary>
internal abstract class AmbientRun
{
    /// <summary>Null unless the calling code belongs to an invocation whose lines are collected.</summary>
    public static (IInvocationStart Call, HistoryId? Id)? Current => Running.Value?.Run;

    protected static AsyncLocal<AmbientRun?> Running { get; } = new();

    /// <summary>The invocation and its id in the history. Null after the invocation has ended.</summary>
    protected abstract (IInvocationStart Call, HistoryId? Id)? Run { get; }
}
