using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Locks;

namespace Waverless.Invocations;

/// <summary>Takes the named limits for calls, and for runs that are repeated after a conflict.</summary>
internal sealed class CallLimiter(
    Limiter limiter,
    DeadlockDetector deadlocks,
    AppCatalog catalog,
    TimeProvider time
)
{
    /// <summary>Longest time that a call from outside waits for a permit between events.</summary>
    private static readonly TimeSpan BacklogTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the permit of a call, or null and the call's result.</summary>
    /// <remarks>
    /// A call under a limit of its caller shares the caller's slot, because
    /// callers that hold all slots would otherwise wait forever.
    /// </remarks>
    public async ValueTask<(LimitPermit? Permit, InvocationResult Refusal)> AcquireAsync(
        Invocation call,
        CancellationToken ct
    )
    {
        var uses = call.Function.LimitedBy;
        for (var index = 0; index < uses.Length; index++)
        {
            if (IsHeldByCaller(call, uses[index].Name))
            {
                uses = uses.SetItem(index, uses[index] with { IsRateOnly = true });
            }
        }

        var isNested = call.CallDepth > 0 || uses != call.Function.LimitedBy;
        var (permit, wait) = await TakeAsync(call, uses, TimeSpan.Zero, ct);
        var waitMax = TimeSpan.Zero;
        if (permit is null && isNested)
        {
            waitMax = WaitMax(call);
        }
        else if (permit is null && limiter.IsTakenByBacklog(wait, call.FairnessKey))
        {
            waitMax = TimeSpan.FromTicks(Math.Min(BacklogTimeout.Ticks, WaitMax(call).Ticks));
        }

        if (waitMax > TimeSpan.Zero && !(wait.Until > time.GetUtcNow() + waitMax))
        {
            using var bound =
                MayHoldRows(call.Parent) && uses.Any(HasSlots)
                    ? WaitCancellation.Of(call.Deadline, time, ct)
                    : null;
            var taking = TakeAsync(call, uses, waitMax, bound?.Token ?? ct).AsTask();
            var blocked = bound is null ? null : new BlockedByLimit(call, uses, bound, taking);
            deadlocks.Begin(blocked);
            (permit, wait) = await taking;
            deadlocks.End(blocked, isGranted: permit is not null);
            if (permit is null && blocked?.Deadlock is { } deadlock)
            {
                return (null, Throttle.FromMs(null, isRequested: false).ToResult(deadlock));
            }
        }

        if (permit is not null)
        {
            return (permit, default);
        }

        // The caller's retry would use up the rate again before it makes this call.
        return (
            null,
            wait is { Reason: WaitReason.LimitRate, Limit: { } limit }
            && IsHeldByCaller(call, limit)
                ? InvocationResult.Fail(
                    InvocationStatus.Deadlock,
                    $"'{call.Address}' cannot start in time, because its callers use up the rate of "
                        + $"the limit '{limit}'. Put the limit on either the function or its caller."
                )
                : Refusal(call, wait, ct)
        );
    }

    /// <summary>Takes the rates for another run. Returns null, or the outcome after a refusal.</summary>
    public ValueTask<FunctionOutcome?> AdmitRerunAsync(Invocation call, CancellationToken ct) =>
        call.Function.LimitedBy.IsEmpty ? default : TakeRatesAsync(call, ct);

    private async ValueTask<FunctionOutcome?> TakeRatesAsync(Invocation call, CancellationToken ct)
    {
        var rates = call.Function.LimitedBy.Select(use => use with { IsRateOnly = true });
        var (permit, wait) = await TakeAsync(call, [.. rates], TimeSpan.Zero, ct);
        permit?.Begin();
        permit?.Release();
        return permit is null ? new FunctionOutcome(Refusal(call, wait, ct), false) : null;
    }

    private async ValueTask<(LimitPermit?, FlowWait)> TakeAsync(
        Invocation call,
        ImmutableArray<LimitUse> uses,
        TimeSpan waitMax,
        CancellationToken ct
    )
    {
        try
        {
            var taking = limiter.AcquireAsync(uses, call.FairnessKey, waitMax, ct);

            // The test host advances its clock past a running function only if the function has a timer.
            using var timer =
                taking.IsCompleted || waitMax == TimeSpan.Zero
                    ? null
                    : new CancellationTokenSource(waitMax, time);
            return await taking;
        }
        catch (OperationCanceledException)
        {
            return default;
        }
    }

    /// <summary>Leaves half of their time to the call and its callers, so that none times out.</summary>
    private TimeSpan WaitMax(Invocation call)
    {
        var wait = call.Deadline.Remaining(time) / 2;
        for (var caller = call.Parent; caller is not null; caller = caller.Parent)
        {
            var used = time.GetElapsedTime(caller.StartTimestamp);
            var left = (caller.Deadline.Remaining(time) - used) / 2;
            wait = left < wait ? left : wait;
        }

        return wait > TimeSpan.Zero ? wait : TimeSpan.Zero;
    }

    private bool IsHeldByCaller(Invocation call, string limit)
    {
        var outermost = call;
        while (outermost.Parent is { } caller)
        {
            if (Uses(caller.Function, limit))
            {
                return true;
            }

            outermost = caller;
        }

        foreach (var remote in outermost.RemoteCaller?.Chain ?? [])
        {
            if (
                FunctionAddress.TryParse(remote.Function, out var address)
                && catalog.Current.TryFind(address.App, address.Function, out var caller)
                && Uses(caller.Manifest, limit)
            )
            {
                return true;
            }
        }

        return HeldLimits.Contains(limit);
    }

    private bool HasSlots(LimitUse use) =>
        limiter.SettingsOf(use.Name) is { Concurrency: > 0 } or { ConcurrencyPerKey: > 0 };

    private static bool MayHoldRows(Invocation? caller) =>
        caller is not null && (caller.HasExternalTransaction || MayHoldRows(caller.Parent));

    private static bool Uses(FunctionManifest function, string limit) =>
        function.LimitedBy.Any(use => use.Name == limit);

    private InvocationResult Refusal(Invocation call, in FlowWait wait, CancellationToken ct)
    {
        if (ct.IsCancellationRequested)
        {
            return CallRejection.Cancelled(call.Address);
        }

        var reason = wait.Reason switch
        {
            WaitReason.LimitRate => "has reached its rate",
            WaitReason.LimitConcurrency => "has no free slot",
            WaitReason.CircuitOpen => "is paused after repeated failures",
            _ => "is held back",
        };
        return Throttle
            .FromMs((wait.Until - time.GetUtcNow())?.TotalMilliseconds, isRequested: false)
            .ToResult(
                $"The limit '{wait.Limit}' of '{call.Address}' {reason}"
                    + $"{(wait.IsForKey ? " for this key" : "")}; try again later."
            );
    }
}
