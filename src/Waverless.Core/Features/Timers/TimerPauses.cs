using Waverless.Apps;
using Waverless.Flow;

namespace Waverless.Timers;

/// <summary>Applies the flow rules to timers.</summary>
internal static class TimerPauses
{
    /// <summary>Returns whether a stored timer, its function, its app or its key is paused.</summary>
    public static bool Holds(
        this FlowRules rules,
        string app,
        ReadOnlySpan<byte> key,
        TimerRecord timer
    ) =>
        rules.PauseCount > 0
        && rules.Holds(
            new(app, timer.Function),
            TimerKeys.NameOf(key),
            TimerKeys.ScopeOf(key),
            timer.FairnessKey
        );

    /// <summary>Returns whether a timer, its function, its app or its key is paused.</summary>
    public static bool Holds(
        this FlowRules rules,
        FunctionAddress function,
        string name,
        string? scope,
        string? fairnessKey
    ) =>
        rules.IsPaused(function)
        || rules
            .OtherSpellingsOf(function.App, scope)
            .Append(scope)
            .Any(key => rules.Find(new RuleScope(function.App, name, key, IsTimer: true)).IsPaused)
        || (fairnessKey is not null && rules.IsPaused(function, fairnessKey));
}
