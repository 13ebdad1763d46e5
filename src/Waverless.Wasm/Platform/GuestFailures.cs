using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>What a guest may no longer do while it has not handled an error.</summary>
internal enum FailureImpact
{
    None,

    /// <summary>A read has failed, so a write could be based on a missing value.</summary>
    BlocksWrites,

    /// <summary>An effect is missing, so the invocation cannot succeed.</summary>
    BlocksSuccess,
}

/// <summary>The errors that a guest has received, and the failure that it reports.</summary>
internal sealed class GuestFailures : IGuestState
{
    private (PlatformFailure Failure, FailureImpact Impact, string Function)? _unhandled;
    private InvocationResult? _retry;
    private PlatformFailure? _ofDependency;
    private Queue<PlatformFailure>? _concurrent;

    /// <summary>Null if the guest has received no error.</summary>
    internal PlatformFailure? Latest { get; private set; }

    internal static GuestFailures Of(GuestContext guest) => guest.States.Get<GuestFailures>();

    /// <summary>Returns why a guest that ended normally must not commit. Null if it can commit.</summary>
    internal static InvocationResult? FindAtEnd(GuestContext guest) =>
        guest.States.Find<GuestFailures>()
            is { _unhandled.Impact: FailureImpact.BlocksSuccess } failures
        && failures.Unhandled() is var fault
            ? InvocationResult.Fail(fault.Status, fault.Message)
            : GuestEvents.FindSkipped(guest);

    /// <summary>Returns the later retry that a guest has asked for. Null if there is none.</summary>
    internal static InvocationResult? FindRetry(GuestContext guest) =>
        guest.States.Find<GuestFailures>()?._retry;

    /// <summary>Ends the invocation if the guest has ignored a failed read or write.</summary>
    internal static void ThrowIfUnhandled(GuestContext guest)
    {
        if (guest.States.Find<GuestFailures>() is { _unhandled: not null } failures)
        {
            throw failures.Unhandled();
        }
    }

    internal void Record(PlatformFailure failure)
    {
        // The guest could no longer read the earlier error.
        Latest = _unhandled is { Impact: FailureImpact.BlocksSuccess }
            ? throw Unhandled()
            : failure;
        _ofDependency = failure.IsOfDependency ? failure : _ofDependency;
    }

    internal void Record(PlatformFailure failure, FailureImpact impact, string function)
    {
        Record(failure);
        if (impact > (_unhandled?.Impact ?? FailureImpact.None))
        {
            _unhandled = (failure, impact, function);
        }
    }

    /// <summary>Records an error that the guest can pass on after others have arrived.</summary>
    internal void RecordConcurrent(PlatformFailure failure)
    {
        Record(failure);
        _concurrent ??= [];
        if (_concurrent.Count == PlatformLimits.ConcurrentMax)
        {
            _concurrent.Dequeue();
        }

        _concurrent.Enqueue(failure);
    }

    internal void MarkLatestHandled()
    {
        if (ReferenceEquals(_unhandled?.Failure, Latest))
        {
            _unhandled = null;
        }
    }

    /// <summary>Returns the result for a failure that the guest reports.</summary>
    /// <remarks>
    /// A guest cannot choose a status such as <c>Unavailable</c>, with which an event is retried without
    /// using up an attempt.
    /// </remarks>
    internal InvocationResult ToResult(PlatformError error, string message, long retryAfterMs)
    {
        message = message.Length > 0 ? message : "The function failed without a message.";
        var passedOn = _concurrent?.LastOrDefault(failure =>
            failure.Error == error && message.Contains(failure.Message, StringComparison.Ordinal)
        );
        if (passedOn is not null)
        {
            Record(passedOn);
        }

        var status = new PlatformFailure(error, message).Status;
        if (status == InvocationStatus.Throttled)
        {
            var throttle =
                Latest?.Throttle is { } received
                && (retryAfterMs <= 0 || retryAfterMs == received.DelayMs)
                    ? received
                    : Throttle.FromMs(retryAfterMs > 0 ? retryAfterMs : null, isRequested: true);
            return throttle.ToResult(message);
        }

        // An SDK passes an error on with its code and message, to which it can add a place or a stack.
        if (
            _ofDependency is { } cause
            && cause.Error == error
            && message.Contains(cause.Message, StringComparison.Ordinal)
        )
        {
            return InvocationResult.Fail(InvocationStatus.Failed, message);
        }

        var isAllowed =
            status
                is InvocationStatus.NotFound
                    or InvocationStatus.BadPayload
                    or InvocationStatus.PayloadTooLarge
                    or InvocationStatus.PermissionDenied
                    or InvocationStatus.TooLarge
            || (Latest is { IsRefusal: true } && Latest.Error == error);
        return InvocationResult.Fail(isAllowed ? status : InvocationStatus.Failed, message);
    }

    /// <summary>Returns the exception that ends the invocation with a reported failure.</summary>
    internal GuestFaultException Stop(in InvocationResult result)
    {
        _retry = result.Throttle is null ? null : result;
        return new GuestFaultException(result.Status, result.Error!);
    }

    public void Clear()
    {
        _unhandled = null;
        _retry = null;
        _ofDependency = null;
        _concurrent = null;
        Latest = null;
    }

    private GuestFaultException Unhandled()
    {
        var (failure, _, function) = _unhandled!.Value;
        return new(
            failure.Status,
            $"{function}: {failure.Message} The guest did not handle this error. To continue after an "
                + "error, inspect it through the SDK, or call error_read."
        );
    }
}
