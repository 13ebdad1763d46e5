namespace Waverless.Invocations;

/// <summary>Reports an invalid paging cursor as an error in the input of a call.</summary>
internal static class InvalidCursor
{
    // Callers expect the exact type ArgumentException, so its data identifies the error.
    private const string ReasonKey = "Waverless.InvalidCursor";

    public static ArgumentException ToException(string reason, string? parameter = null) =>
        new(reason, parameter) { Data = { [ReasonKey] = reason } };

    /// <summary>Returns why a cursor is invalid. Null if the exception has another cause.</summary>
    public static string? ReasonOf(Exception exception) =>
        exception is ArgumentException ? exception.Data[ReasonKey] as string : null;

    /// <summary>
    /// Returns the result of a function that has not handled the error. Null if the reason is null, or
    /// if neither an HTTP client nor host code has called the function.
    /// </summary>
    public static InvocationResult? ToResult(TriggerKind trigger, string? reason) =>
        reason is not null && trigger is TriggerKind.Http or TriggerKind.Host
            ? InvocationResult.Fail(InvocationStatus.BadPayload, reason)
            : null;
}
