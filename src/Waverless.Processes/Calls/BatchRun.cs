using Waverless.Invocations;
using Waverless.Processes.Connections;

namespace Waverless.Processes.Calls;

/// <summary>
/// Processes a batch of events with one call per event, in sequence.
/// The changes of all calls are committed together.
/// </summary>
internal static class BatchRun
{
    /// <summary>Calls the function once for each event of an invocation.</summary>
    /// <param name="call">Invocation with the batch.</param>
    /// <param name="run">Calls the function for one event.</param>
    /// <param name="connection">Connection to the process.</param>
    /// <param name="ct">Cancelled at the deadline or when the caller has disconnected.</param>
    /// <returns>
    /// A failure if the whole batch was aborted. Otherwise success, even if some events have failed.
    /// </returns>
    public static async ValueTask<InvocationResult> RunAsync(
        Invocation call,
        CallRun run,
        ProcessConnection connection,
        CancellationToken ct
    )
    {
        call.Batch!.HidesLaterEvents = !call.HasMiddleware;
        foreach (var item in call.BeginEvents())
        {
            var result = await run.CallAsync(connection, item, ct);
            if (result.IsCompleted && call.Batch.Events.Count == 1)
            {
                // A job runs in a batch of its own, and stores its response.
                return result;
            }

            if (result.IsErrorResponse)
            {
                result = ErrorResponses.ToFailure(call, result);
            }

            if (result.Status is InvocationStatus.Failed or InvocationStatus.BadPayload)
            {
                call.Batch.HasBadPayload |= result.Status == InvocationStatus.BadPayload;
                call.Batch.Fail(
                    item,
                    InvocationResult.Fail(result.Status, result.Error ?? "The function failed.")
                );
            }
            else if (result.Status == InvocationStatus.Throttled)
            {
                call.Batch.RetryRestLater(result);
            }
            else if (!result.IsCompleted)
            {
                return result;
            }
        }

        return InvocationResult.Completed();
    }
}
