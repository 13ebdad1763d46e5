using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Decodes errors without a code: those of extensions and of stored records.</summary>
/// <remarks>The texts are those of the releases, and must not follow changes of the messages.</remarks>
internal static class ErrorTexts
{
    /// <summary>Decodes the error of an operation whose status is <c>Unavailable</c>.</summary>
    private static FailureCode OfUnavailable(string text) =>
        text.EndsWith(
            " is being repartitioned, or is not deployed on this host. Nothing was written; try again.",
            StringComparison.Ordinal
        )
            ? FailureCode.Repartitioned
        : text == "A timer fired or changed while it was being set. Try again."
            ? FailureCode.Contended
        : FailureCode.None;

    /// <summary>Restores the code of an error that a decorator of the engine has reworded.</summary>
    public static FailureCode OfEngine(FailureCode own, string? text) =>
        own == FailureCode.None && text is not null ? OfUnavailable(text) : own;

    /// <summary>Restores the code of an error that a custom runtime has passed through its guest.</summary>
    public static InvocationResult OfRuntime(in InvocationResult result) =>
        result is { Status: InvocationStatus.Unavailable, Code: FailureCode.None, Error: { } text }
            ? result with
            {
                Code = OfUnavailable(text),
            }
            : result;

    /// <summary>Returns whether the stored error of an event is about the depth of its cascade.</summary>
    /// <remarks>The node writes the first word of a stored error. A function's text follows it.</remarks>
    public static bool IsDepthExceeded(string? stored) => HasPrefix(stored, "DepthExceeded");

    /// <summary>Returns whether the stored error of a job has the status <c>BadPayload</c>.</summary>
    public static bool IsBadPayload(string? stored) => HasPrefix(stored, "BadPayload: ");

    private static bool HasPrefix(string? text, string prefix) =>
        text?.StartsWith(prefix, StringComparison.Ordinal) == true;
}
