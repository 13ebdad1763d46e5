using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Invocations;

/// <summary>
/// Applies the limits on backlog, concurrency and payload size to calls from outside, and waits for their
/// cascades. The caller keeps the app version loaded.
/// </summary>
internal sealed class CallAdmission(
    AttemptFactory attempts,
    CallStarter starter,
    ICallReceipts receipts,
    InvocationListeners listeners,
    PayloadBudget budget,
    TimeProvider time,
    Backlog backlog,
    CascadeRegistry cascades
)
{
    public PayloadBudget Budget => budget;

    /// <summary>Counts a call that does not start, and returns its result.</summary>
    public InvocationResult Reject(DeployedFunction function, in InvocationResult rejection) =>
        listeners.Rejected(function, rejection);

    /// <summary>Reads a payload before its call is admitted, because it selects the call's node.</summary>
    public async ValueTask<PayloadReader.Outcome> ReceiveAsync(
        DeployedFunction function,
        InvocationRequest request,
        PayloadBudget.Lease lease,
        CancellationToken ct
    )
    {
        var deadline = attempts.DeadlineOf(function, request, time.GetTimestamp());
        using var wait = WaitCancellation.Of(deadline, time, ct);
        try
        {
            var bodyMax = function.Manifest.Limits.Body;
            var read = await PayloadReader.ReadAsync(request.Payload, bodyMax, lease, wait.Token);
            return read with { Rejection = read.Rejection?.WithFunction(function.Address) };
        }
        catch (OperationCanceledException)
        {
            var late = $"The body for '{function.Address}' did not arrive before the deadline.";
            return new(
                default,
                ct.IsCancellationRequested
                    ? CallRejection.Cancelled(function.Address)
                    : InvocationResult.Fail(InvocationStatus.TimedOut, late)
            );
        }
    }

    /// <summary>Returns whether a call may start or wait. If not, also returns its result.</summary>
    public bool Accepts(
        DeployedFunction function,
        CancellationToken ct,
        out InvocationResult rejection
    )
    {
        rejection = default;
        if (ct.IsCancellationRequested)
        {
            rejection = CallRejection.Cancelled(function.Address);
            return false;
        }

        if (backlog.HasRoom(function.Address.App))
        {
            return true;
        }

        var reason = $"The backlog of '{function.Address.App}' is full; try again later.";
        rejection = listeners.Rejected(
            function,
            InvocationResult.Fail(InvocationStatus.Overloaded, reason)
        );
        return false;
    }

    /// <summary>Runs a call that holds a concurrency slot and whose payload is in memory.</summary>
    public ValueTask<InvocationResult> RunNowAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var now = time.GetTimestamp();
        var deadline = attempts.DeadlineOf(function, request, now);
        return RunAdmitted(function, request, request.Payload, null, deadline, now, ct);
    }

    /// <summary>Waits for a concurrency slot and the payload, runs the call and releases the slot.</summary>
    public async ValueTask<InvocationResult> RunLaterAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var deadline = attempts.DeadlineOf(function, request, time.GetTimestamp());
        using var timeout = new CancellationTokenSource(deadline.Remaining(time), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        var cascade = request.WaitForCascade ? cascades.Begin() : null;
        try
        {
            var result = await WaitAndRunAsync(function, request, cascade, deadline, either, ct);
            if (cascade is null)
            {
                return result;
            }

            // The call has already released its concurrency slot, so waiting for the cascade does not
            // block other calls.
            cascade.RootEnded(failed: !result.IsCompleted);
            await cascades.WaitAsync(cascade, either.Token);
            return result with { Cascade = cascade.CreateReport() };
        }
        catch (OperationCanceledException)
        {
            return ct.IsCancellationRequested
                ? CallRejection.Cancelled(function.Address)
                : listeners.Rejected(
                    function,
                    InvocationResult.Fail(
                        InvocationStatus.TimedOut,
                        $"'{function.Address}' did not start before the deadline."
                    )
                );
        }
        finally
        {
            if (cascade is not null)
            {
                cascades.Close(cascade);
            }
        }
    }

    private async ValueTask<InvocationResult> WaitAndRunAsync(
        DeployedFunction function,
        InvocationRequest request,
        Cascade? cascade,
        Deadline deadline,
        CancellationTokenSource either,
        CancellationToken ct
    )
    {
        var hasSlot = true;
        if (request.Sender is { } sender)
        {
            (hasSlot, var rejection) = await EnterForSenderAsync(function, sender, either.Token);
            if (rejection is not null)
            {
                return Reject(
                    function,
                    InvocationResult.Fail(InvocationStatus.Overloaded, rejection)
                );
            }
        }
        else if (!await function.Gate.EnterAsync(either.Token))
        {
            return listeners.Rejected(function, CallRejection.QueueFull(function));
        }

        try
        {
            if (ReadsStream(function, request))
            {
                var start = time.GetTimestamp();
                return await RunAdmitted(
                    function,
                    request,
                    request.Payload,
                    cascade,
                    deadline,
                    start,
                    ct
                );
            }

            var bodyMax = function.Manifest.Limits.Body;
            var payload = RequestInput.NeededPayloadOf(request, function);
            using var lease = budget.Open(payload);
            var read = await PayloadReader.ReadAsync(payload, bodyMax, lease, either.Token);
            if (read.Rejection is { } refusal)
            {
                return listeners.Rejected(function, refusal.WithFunction(function.Address));
            }

            var now = time.GetTimestamp();
            return await RunAdmitted(function, request, read.Payload, cascade, deadline, now, ct);
        }
        finally
        {
            if (hasSlot)
            {
                function.Gate.Exit();
            }
        }
    }

    /// <summary>Admits a request for which a guest on this node waits, much like a nested call.</summary>
    private static async ValueTask<(bool HasSlot, string? Rejection)> EnterForSenderAsync(
        DeployedFunction function,
        HttpSender sender,
        CancellationToken ct
    )
    {
        if (sender.Depth > NestedCalls.CallDepthMax)
        {
            return (
                false,
                $"'{sender.Call.Address}' requests '{function.Address}' at depth {sender.Depth}; "
                    + $"expected at most {NestedCalls.CallDepthMax} nested requests."
            );
        }

        sender.CommitRight?.Dispose();
        var gate = function.Gate;
        if (!sender.Holds(gate))
        {
            return (await gate.EnterNestedAsync(ct), null);
        }

        // The app's limit counts only calls from outside. A function's own limit is never exceeded.
        var hasSlot = gate.TryEnter();
        return hasSlot || gate.Concurrency == function.App.Gate.Concurrency
            ? (hasSlot, null)
            : (
                false,
                $"'{function.Address}' waits for a request to itself and has no free slot. Raise its "
                    + "'limits: concurrency', or set that limit on the app."
            );
    }

    /// <summary>Returns whether the function reads the payload while it arrives.</summary>
    private static bool ReadsStream(DeployedFunction function, InvocationRequest request)
    {
        // A receipt needs the hash of the whole payload before the function starts.
        var traits = function.App.Traits;
        if (
            request.ReceiptKey is not null
            || !traits.StreamReaders.Contains(function.Address.Function)
        )
        {
            return false;
        }

        // A call to a guest has a sink only if its trigger streams.
        return traits.Http == GuestHttp.None
            || (
                request.Sink is not null
                && HttpRules.StartsEarly(
                    function.Manifest.MatchHttp(request.HttpMethod),
                    request.StreamBytes
                )
            );
    }

    private ValueTask<InvocationResult> RunAdmitted(
        DeployedFunction function,
        InvocationRequest request,
        Payload payload,
        Cascade? cascade,
        Deadline deadline,
        long now,
        CancellationToken ct
    )
    {
        if (payload.Bytes.Length > function.Manifest.Limits.Body)
        {
            var tooLarge = PayloadReader
                .TooLarge(payload.Bytes.Length, function.Manifest.Limits.Body)
                .WithFunction(function.Address);
            return new ValueTask<InvocationResult>(listeners.Rejected(function, tooLarge));
        }

        var root = attempts.Root(function, request, payload, cascade, deadline);
        return request.ReceiptKey is null
            ? starter.RunAsync(function, root, slot: null, now, ct)
            : RunOnceAsync(function, request, root, deadline, ct);
    }

    private async ValueTask<InvocationResult> RunOnceAsync(
        DeployedFunction function,
        InvocationRequest request,
        Invocation root,
        Deadline deadline,
        CancellationToken ct
    )
    {
        var result = await receipts.RunOnceAsync(
            new(function, root, request.ReceiptKey!, deadline),
            starter,
            ct
        );
        if (request.Filter is not { } filter || root.HasMiddleware || !result.IsCompleted)
        {
            return result;
        }

        // Nothing has run. Filters can guard the function, so they must also guard its stored response.
        var dry = new Replay(default, new(function.Address.App));
        root = attempts.Root(function, request, root.Payload, null, deadline, dry);
        var now = time.GetTimestamp();
        var rejection = await starter.RunAsync(function, root, slot: null, now, ct);
        return filter.HasAccepted ? result : rejection;
    }
}
