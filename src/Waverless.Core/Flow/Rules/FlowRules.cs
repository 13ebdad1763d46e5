using System.Collections.Immutable;
using Waverless.Apps;

namespace Waverless.Flow;

/// <summary>The node's copy of the pauses, weights, quotas and limits that operators have set.</summary>
/// <remarks>Thread-safe. Reads take no lock and do not allocate.</remarks>
internal sealed class FlowRules
{
    /// <summary>Raised outside of locks after any rule has changed.</summary>
    public event Action? Changed;

    /// <summary>Whether the rules are known. No event starts before they are.</summary>
    public bool IsLoaded { get; } = true;

    /// <summary>Values that replace the declared values of named limits.</summary>
    public ImmutableDictionary<string, LimitSettings> Limits { get; set; } =
        ImmutableDictionary<string, LimitSettings>.Empty;

    /// <summary>Returns whether a function or its app is paused.</summary>
    public bool IsPaused(FunctionAddress function) => false;

    /// <summary>Returns whether a fairness key is paused for a function.</summary>
    public bool IsPaused(FunctionAddress function, string key) => false;

    /// <summary>Returns the positive weight of a fairness key. Default: 1.</summary>
    public double WeightOf(FunctionAddress function, string key) => 1;

    /// <summary>Returns the backlog quota of a fairness key. Null to use the declared quota.</summary>
    public long? BacklogMaxOf(FunctionAddress function, string key) => null;

    public void NotifyChanged() => Changed?.Invoke();
}
