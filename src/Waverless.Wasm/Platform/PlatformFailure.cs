using Waverless.Invocations;
using Waverless.Wasm.Outbound;
using Waverless.Wasm.Settings;

namespace Waverless.Wasm.Platform;

/// <summary>Error codes of guests. The codes above -100 are negated statuses of invocations.</summary>
internal enum PlatformError
{
    Absent = -100,
    ConditionFailed = -101,
    InvalidArgument = -102,
    BadHandle = -103,
    InvalidState = -104,
    HttpFailed = -105,
}

/// <summary>A failure that a guest can handle.</summary>
internal sealed record PlatformFailure(PlatformError Error, string Message)
{
    internal PlatformFailure(InvocationStatus status, string message)
        : this((PlatformError)(-(int)status), message) { }

    /// <summary>Null unless the status is <see cref="InvocationStatus.Throttled"/>.</summary>
    internal Throttle? Throttle { get; init; }

    /// <summary>Status of an invocation that ends with this failure.</summary>
    internal InvocationStatus Status =>
        Error is < 0 and > PlatformError.Absent
            ? (InvocationStatus)(-(int)Error)
            : InvocationStatus.Failed;

    /// <summary>Whether the node has refused an operation of this invocation.</summary>
    internal bool IsRefusal { get; private init; }

    /// <summary>Whether the status describes a called function or a secret, not this invocation.</summary>
    internal bool IsOfDependency { get; init; }

    /// <summary>Whether the invalid argument is a paging cursor.</summary>
    internal bool IsOfCursor { get; init; }

    /// <summary>Returns the failure for an exception. Null if the invocation must end.</summary>
    internal static PlatformFailure? From(Exception exception) =>
        exception switch
        {
            PlatformException own => own.Failure,
            OutboundException http => OfRequest(http.Error, http.Message),
            MissingSecretException missing => new(InvocationStatus.NotFound, missing.Message)
            {
                IsOfDependency = true,
            },
            InvocationRefusedException { EndsSandbox: false } refused
                when CanContinueAfter(refused.Status) => new(refused.Status, refused.Message)
            {
                Throttle = refused.Throttle,
                IsRefusal = true,
            },
            // The name of a .NET parameter means nothing to a guest.
            ArgumentException invalid => new(
                PlatformError.InvalidArgument,
                invalid.Message.Split(" (Parameter '")[0]
            ),
            _ => null,
        };

    private static PlatformFailure OfRequest(OutboundError error, string message) =>
        error switch
        {
            OutboundError.HttpRequestDenied or OutboundError.DestinationIpProhibited => new(
                InvocationStatus.PermissionDenied,
                message
            ),
            OutboundError.ConnectionTimeout
            or OutboundError.ConnectionReadTimeout
            or OutboundError.HttpResponseTimeout => new(InvocationStatus.TimedOut, message),
            OutboundError.HttpRequestMethodInvalid
            or OutboundError.HttpRequestUriInvalid
            or OutboundError.HttpRequestHeaderInvalid => new(
                PlatformError.InvalidArgument,
                message
            ),
            _ => new(PlatformError.HttpFailed, message),
        };

    // The node needs the other statuses to decide whether the function runs again.
    private static bool CanContinueAfter(InvocationStatus status) =>
        status
            is InvocationStatus.NotFound
                or InvocationStatus.NotCallable
                or InvocationStatus.BadPayload
                or InvocationStatus.QueueFull
                or InvocationStatus.Overloaded
                or InvocationStatus.Failed
                or InvocationStatus.PermissionDenied
                or InvocationStatus.TooLarge
                or InvocationStatus.StorageFull
                or InvocationStatus.TooManyReads
                or InvocationStatus.QuotaExceeded
                or InvocationStatus.Throttled;
}

/// <summary>Thrown by an operation to return an error to the guest.</summary>
internal sealed class PlatformException(PlatformFailure failure) : Exception(failure.Message)
{
    internal PlatformFailure Failure => failure;

    internal static PlatformException InvalidArgument(string message) =>
        new(new(PlatformError.InvalidArgument, message));

    internal static PlatformException BadCursor(string message) =>
        new(new(PlatformError.InvalidArgument, message) { IsOfCursor = true });

    internal static PlatformException InvalidState(string message) =>
        new(new(PlatformError.InvalidState, message));

    internal static PlatformException TooLarge(string message) =>
        new(new(InvocationStatus.TooLarge, message));
}
