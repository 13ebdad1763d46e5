using System.Collections.Immutable;

namespace Waverless.Flow;

/// <summary>A call or workflow step that waits for a permit. Guarded by the limiter's lock.</summary>
internal sealed class LimitCall(Limiter limiter, ImmutableArray<LimitUse> uses, string? key)
    : ILimitWaiter
{
    public ImmutableArray<LimitUse> Uses => uses;

    public string? Key => key;

    /// <summary>Time of the call's arrival.</summary>
    public required long Since { get; init; }

    /// <summary>Whether the call waits only until the node knows that no credit is left.</summary>
    public required bool IsImmediate { get; init; }

    public TaskCompletionSource<(LimitPermit? Permit, FlowWait Wait)> Result { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Wake() => limiter.Retry(this, isLast: false);
}
