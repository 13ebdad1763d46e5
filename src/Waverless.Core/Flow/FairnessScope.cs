using System.Diagnostics;
using Waverless.Events;

namespace Waverless.Flow;

/// <summary>
/// Names the fairness key of all work that the calling code and its tasks start: calls, messages, jobs,
/// workflows, timers and the events of changed keys. A key in options or on a batch takes precedence.
/// </summary>
/// <remarks>The methods of a <c>WorkflowContext</c> ignore the scope, and use the workflow's key.</remarks>
public sealed class FairnessScope : IDisposable
{
    private static readonly AsyncLocal<FairnessScope?> Running = new();

    private readonly FairnessScope? _outer;
    private readonly FairnessScope _root;

    // Null for the scope of an invocation.
    private readonly string? _key;
    private TraceRef _flow;

    private FairnessScope(string? key, FairnessScope? outer) =>
        (_key, _outer, _root) = (key, outer, outer?._root ?? this);

    /// <summary>The key and priority that the calling code passes on, without a trace context.</summary>
    internal static TraceRef Inherited =>
        Running.Value is { } scope ? scope._root._flow.Named(scope._key) : default;

    /// <summary><see cref="Inherited"/> with the context of the current activity.</summary>
    internal static TraceRef Trace =>
        Activity.Current is { } activity
            ? TraceRef.From(activity.Context).WithFlowOf(Inherited)
            : Inherited;

    /// <summary>Key that the calling code has passed to <see cref="Begin"/>. Null if there is none.</summary>
    internal static string? NamedKey => Running.Value?._key;

    /// <summary>Begins a scope, which lasts until it is disposed.</summary>
    /// <param name="key">The fairness key: 1 to 255 bytes in UTF-8, without control characters.</param>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public static FairnessScope Begin(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Running.Value = new(FairnessKeys.Checked(key), Running.Value);
    }

    /// <summary>Restores the previous key.</summary>
    public void Dispose()
    {
        if (Running.Value == this)
        {
            Running.Value = _outer;
        }
    }

    /// <summary>Passes an invocation's key and priority to injected services.</summary>
    internal static void Enter(in TraceRef flow) =>
        Running.Value = flow.HasFlow || flow.FollowsEvent ? new(null, null) { _flow = flow } : null;

    /// <summary>Replaces the key and priority of the running invocation, also for its tasks.</summary>
    internal static void Replace(in TraceRef flow) => Running.Value?._root._flow = flow;
}
