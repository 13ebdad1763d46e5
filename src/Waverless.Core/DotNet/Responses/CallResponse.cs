using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Reads the response of a called function.</summary>
internal static class CallResponse
{
    /// <summary>Deserializes the response from JSON.</summary>
    /// <param name="caller">The calling function. Null if host code made the call.</param>
    /// <param name="callee">The called function.</param>
    /// <param name="result">Result of the call.</param>
    /// <param name="type">Metadata of the type.</param>
    /// <exception cref="InvocationRefusedException">
    /// The call failed, or the response is not valid JSON for the type.
    /// </exception>
    public static T? Read<T>(
        FunctionAddress? caller,
        FunctionAddress callee,
        in InvocationResult result,
        JsonTypeInfo<T> type
    )
    {
        ThrowIfFailed(caller, callee, result);
        try
        {
            return result.ReadBody(type);
        }
        catch (JsonException e)
        {
            throw new InvocationRefusedException(
                InvocationStatus.Failed,
                $"The response of '{callee}'{DescribeCaller(caller)} cannot be read as JSON for "
                    + $"{TypeText.Of(type.Type)}: {e.Message}"
            )
            {
                Code = InvocationRefusedException.MisfitIn(e),
            };
        }
    }

    /// <summary>
    /// Reads the result of a job or workflow. Without metadata, the type is <see cref="string"/>, a byte
    /// array or <see cref="InvocationResult"/>.
    /// </summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static T ReadAny<T>(
        FunctionAddress callee,
        in InvocationResult result,
        JsonTypeInfo<T>? type
    )
    {
        if (type is not null)
        {
            return Read(null, callee, result, type)!;
        }

        if (result is T whole)
        {
            return whole;
        }

        ThrowIfFailed(null, callee, result);
        return (T)(typeof(T) == typeof(string) ? result.Text : (object)result.Body.ToArray());
    }

    /// <summary>Returns the exception for a job or workflow that has not succeeded.</summary>
    /// <param name="subject">Description of the job or workflow.</param>
    /// <param name="state">Final state. Null if the job or workflow does not exist.</param>
    /// <param name="error">Reason for the failure. Null if there is none.</param>
    public static InvocationRefusedException NoResult(
        string subject,
        string? state,
        string? error
    ) =>
        new(
            InvocationStatus.Failed,
            state is null
                ? $"The {subject} does not exist, or its status has expired."
                : $"The {subject} ended as {state}{(error is null ? "." : $": {error}")}"
        );

    /// <summary>
    /// Throws if a call failed, or if the function responded with an HTTP status of 400 or higher.
    /// </summary>
    /// <exception cref="InvocationRefusedException">The call failed.</exception>
    public static void ThrowIfFailed(
        FunctionAddress? caller,
        FunctionAddress callee,
        in InvocationResult result
    )
    {
        ThrowIfNotCompleted(caller, callee, result);
        if (result.HttpStatus >= 400)
        {
            throw new InvocationRefusedException(
                InvocationStatus.Failed,
                $"'{callee}' responded{(caller is { } by ? $" to '{by}'" : "")} with status "
                    + $"{result.HttpStatus}: {result.Text}"
            );
        }
    }

    /// <summary>Throws if a call failed.</summary>
    /// <exception cref="InvocationRefusedException">The call failed.</exception>
    public static void ThrowIfNotCompleted(
        FunctionAddress? caller,
        FunctionAddress callee,
        in InvocationResult result
    )
    {
        result.ThrowIfWriteRefused();
        if (!result.IsCompleted)
        {
            throw new InvocationRefusedException(
                caller is null ? result.Status : StatusOfCaller(result.Status),
                $"The call to '{callee}'{(caller is { } by ? $" by '{by}'" : "")} failed with "
                    + $"{result.Status}: {result.Error}"
            )
            {
                Throttle = result.Throttle,
                Code = result.Code,
            };
        }
    }

    private static string DescribeCaller(FunctionAddress? caller) =>
        caller is { } by ? $" to '{by}'" : "";

    // Maps the status of a failed callee to the status of its caller. Temporary failures, such as
    // overload and timeouts, keep their status so that the request can be retried. All other failures
    // become Failed, because their status could mislead. For example, "function not found" would
    // suggest that the caller does not exist.
    private static InvocationStatus StatusOfCaller(InvocationStatus callee) =>
        callee
            is InvocationStatus.QueueFull
                or InvocationStatus.Throttled
                or InvocationStatus.Overloaded
                or InvocationStatus.Unavailable
                or InvocationStatus.TimedOut
                or InvocationStatus.Cancelled
                or InvocationStatus.StorageFull
                or InvocationStatus.StorageFailed
                or InvocationStatus.Deadlock
            ? callee
            : InvocationStatus.Failed;
}
