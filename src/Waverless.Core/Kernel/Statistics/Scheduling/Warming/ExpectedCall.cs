using Waverless.Apps;

namespace Waverless.Scheduling.Warming;

/// <summary>Why an app is warmed. The values are stored and sent to other nodes.</summary>
internal enum WarmReason : byte
{
    Call = 0,
    Message = 1,
    Trigger = 2,
    Timer = 3,
    DelayedMessage = 4,
    IdleTimes = 5,
}

/// <summary>A predicted invocation.</summary>
/// <param name="Function">Function that will probably run.</param>
/// <param name="Reason">How the function will be started.</param>
/// <param name="UntilMs">Time on the node's clock after which the prediction has expired.</param>
internal sealed record ExpectedCall(FunctionAddress Function, WarmReason Reason, long UntilMs)
{
    /// <summary>The function before this one in the chain. Null if there is none.</summary>
    public FunctionAddress? Cause { get; init; }

    public int Partition { get; init; }

    /// <summary>The probable partition key. Null if unknown.</summary>
    public string? Key { get; init; }

    public int Hops { get; init; }

    /// <summary>Mean number of invocations. Below 1, the probability of an invocation.</summary>
    public double Count { get; init; } = 1;

    /// <summary>Time on the node's clock at which the call was first announced.</summary>
    public long SinceMs { get; init; }

    public bool HasArrived { get; set; }

    public int Instances => (int)Math.Clamp(Math.Round(Count), 1, WarmLimits.AppInstancesMax);

    public bool IsPending(long nowMs) => !HasArrived && nowMs < UntilMs;
}

internal enum WarmOutcome
{
    Starting,
    Ready,
    Used,
    Unused,
    Failed,
    OverBudget,
}

/// <summary>Describes the last start in advance of an app.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Call">The announced call. Null if the app's idle times predicted a call.</param>
/// <param name="Time">Time of the decision.</param>
/// <param name="Outcome">State of the start.</param>
internal sealed record WarmReport(
    string App,
    ExpectedCall? Call,
    DateTimeOffset Time,
    WarmOutcome Outcome
);
