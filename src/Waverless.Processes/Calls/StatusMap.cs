using Waverless.Invocations;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Calls;

/// <summary>Converts the status of an invocation to the status of the process protocol.</summary>
internal static class StatusMap
{
    public static Status ToWire(InvocationStatus status) =>
        status switch
        {
            InvocationStatus.Completed => Status.Completed,
            InvocationStatus.NotFound => Status.NotFound,
            InvocationStatus.NotCallable => Status.NotCallable,
            InvocationStatus.BadPayload => Status.BadPayload,
            InvocationStatus.PayloadTooLarge or InvocationStatus.TooLarge => Status.TooLarge,
            InvocationStatus.QueueFull
            or InvocationStatus.Throttled
            or InvocationStatus.Overloaded => Status.Overloaded,
            InvocationStatus.Unavailable or InvocationStatus.NodeLost => Status.Unavailable,
            InvocationStatus.TimedOut => Status.TimedOut,
            InvocationStatus.Cancelled => Status.Cancelled,
            InvocationStatus.PermissionDenied => Status.PermissionDenied,
            InvocationStatus.Conflict or InvocationStatus.Deadlock => Status.Conflict,
            InvocationStatus.LockLost => Status.LockLost,
            InvocationStatus.StorageFull or InvocationStatus.QuotaExceeded => Status.StorageFull,
            InvocationStatus.StorageFailed => Status.StorageFailed,
            InvocationStatus.Failed or InvocationStatus.Trapped => Status.Failed,
            _ => Status.Other,
        };
}
