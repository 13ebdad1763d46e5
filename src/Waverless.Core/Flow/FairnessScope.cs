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

    private readonly TraceRef _flow;
    private readonly FairnessScope? _outer;
    private readonly bool _isNamed;

    private FairnessScope(in TraceRef flow, FairnessScope? outer, bool isNamed) =>
        (_flow, _outer, _isNamed) = (flow, outer, isNamed);

    /// <summary>The key and priority that the calling code passes on, without a trace context.</summary>
    internal static TraceRef Inherited => Running.Value?._flow ?? default;

    /// <summary><see cref="Inherited"/> with the context of the current activity.</summary>
    internal static TraceRef Trace =>
        Activity.Current is { } activity
            ? TraceRef.From(activity.Context).WithFlowOf(Inherited)
            : Inherited;

    /// <summary>Key that the calling code has passed to <see cref="Begin"/>. Null if there is none.</summary>
    internal static string? NamedKey =>
        Running.Value is { _isNamed: true } scope ? scope._flow.FairnessKey : null;

    /// <summary>Begins a scope, which lasts until it is disposed.</summary>
    /// <param name="key">The fairness key: 1 to 255 bytes in UTF-8, without control characters.</param>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public static FairnessScope Begin(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Running.Value = new(
            Inherited.Named(FairnessKeys.Checked(key)),
            Running.Value,
            isNamed: true
        );
    }

    /// <summary>Restores the previous key.</summary>
    public void Dispose()
    {
        if (Running.Value == this)
        {
            Running.Value = _outer;
        }
    }

    /// <summary>
    /// Passes an invocation's key and priority to injected services, until the calling async method returns.
    /// </summary>
    internal static void Enter(in TraceRef flow)
    {
        if (flow.HasFlow)
        {
            Running.Value = new(flow, null, isNamed: false);
        }
        else if (Running.Value is not null)
        {
            Running.Value = null;
        }
    }
}
