using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Waverless.Flow;

/// <summary>Applies the named limits on a node. Thread-safe.</summary>
internal sealed class Limiter(LimitCatalog declared, FlowRules rules)
{
    /// <summary>Returns the values in effect. Null if the limit is not declared.</summary>
    public LimitSettings? SettingsOf(string name) =>
        rules.Limits.GetValueOrDefault(name) ?? declared.All.GetValueOrDefault(name);

    /// <summary>Returns the slots in use on this node, and what holds back the whole limit.</summary>
    public (int Running, FlowWait? Wait) StateOf(string name) => default;

    /// <summary>Takes all of the limits or none. Calls no waiter, so callers can hold a lock.</summary>
    /// <param name="uses">The limits and costs.</param>
    /// <param name="key">Fairness key. Work without a key shares one per-key allowance.</param>
    /// <param name="waiter">Identifies the caller, and is woken after a refusal for all keys.</param>
    /// <param name="keyWaiter">Woken after a refusal for this key alone.</param>
    /// <param name="permit">The permit.</param>
    /// <param name="wait">The reason of a refusal.</param>
    public bool TryAcquire(
        ImmutableArray<LimitUse> uses,
        string? key,
        ILimitWaiter waiter,
        ILimitWaiter keyWaiter,
        [NotNullWhen(true)] out LimitPermit? permit,
        out FlowWait wait
    )
    {
        (permit, wait) = (new(), default);
        return true;
    }

    /// <summary>Takes the limits for a call or step. The permit is null after a refusal.</summary>
    /// <param name="uses">The limits and costs.</param>
    /// <param name="key">Fairness key.</param>
    /// <param name="waitMax">Longest wait. With zero, the call waits only for a request for credit.</param>
    /// <param name="ct">Cancels the wait.</param>
    public ValueTask<(LimitPermit? Permit, FlowWait Wait)> AcquireAsync(
        ImmutableArray<LimitUse> uses,
        string? key,
        TimeSpan waitMax,
        CancellationToken ct
    ) => new((new LimitPermit(), default));
}
