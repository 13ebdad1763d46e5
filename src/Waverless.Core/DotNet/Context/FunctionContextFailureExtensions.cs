using System.Buffers;
using System.Text.Json;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Extension methods for functions that handle the failed events of other functions.</summary>
public static class FunctionContextFailureExtensions
{
    /// <summary>Returns the failed event that started the function.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <exception cref="InvocationRefusedException">
    /// The function was not started by a failed event.
    /// </exception>
    public static FailedEvent GetFailedEvent(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        try
        {
            return FailedEvent.Parse(context.Payload.Bytes.ToArray());
        }
        catch (Exception malformed) when (malformed is JsonException or KeyNotFoundException)
        {
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"'{context.Address}' requires a failed event, but its payload does not contain one. "
                    + "Use only a dead-letter trigger to start this function."
            );
        }
    }
}
