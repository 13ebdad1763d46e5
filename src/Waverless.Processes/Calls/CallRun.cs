using System.Runtime.CompilerServices;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Processes.Connections;
using Waverless.Processes.Wire;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Processes.Calls;

/// <summary>Runs one call of a function in a process.</summary>
/// <param name="call">Invocation of the function.</param>
/// <param name="payload">Payload of the invocation, as bytes.</param>
/// <param name="host">Serves the function's requests.</param>
/// <param name="overdue">Waits for functions that ignore their cancellation.</param>
/// <param name="time">Clock of the node.</param>
/// <param name="caller">Cancelled when the caller has disconnected or the node stops.</param>
internal sealed class CallRun(
    Invocation call,
    Payload payload,
    IInvocationHost host,
    OverdueRuns overdue,
    TimeProvider time,
    CancellationToken caller
)
{
    private ProcessCall? _running;

    /// <summary>Sends the call, serves the function's requests and waits for the result.</summary>
    /// <param name="connection">Connection to the process.</param>
    /// <param name="item">
    /// The current event if the events of a batch are sent one at a time. Otherwise, null.
    /// </param>
    /// <param name="ct">Cancelled at the deadline or when the caller has disconnected.</param>
    /// <exception cref="OperationCanceledException">
    /// The call was cancelled before it ended.
    /// </exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<InvocationResult> CallAsync(
        ProcessConnection connection,
        FunctionEvent? item,
        CancellationToken ct
    )
    {
        var running = _running = connection.Begin(call.Address.App, host);
        try
        {
            var frame = CallFrames.Of(running.Id, call, payload, call.Deadline.Remaining(time));
            if ((item ?? EventOf(call)) is { } cause)
            {
                CallFrames.Add(frame.Call, cause);
            }

            if (item is not null)
            {
                CallFrames.Replace(frame.Call, item);
            }

            if (!connection.Send(frame))
            {
                return Fail(
                    InvocationStatus.PayloadTooLarge,
                    $"its payload of {payload.Bytes.Length} bytes exceeds the maximum frame length."
                );
            }

            await using var registration = ct.UnsafeRegister(
                static (run, token) => ((CallRun)run!).Interrupt(token),
                this
            );
            var result = await running.Response;
            running.NotifyResumed();
            if (running.IsCancelled || IsLate(result.Status))
            {
                throw new OperationCanceledException();
            }

            if (
                result.Status == Status.Completed
                && await running.Requests.FinishWritesAsync() is { } refusal
            )
            {
                result = new()
                {
                    Status = refusal.Status,
                    Error = $"a write that it did not await was refused. {refusal.Error}",
                };
            }

            return ConvertResult(result, running);
        }
        catch (ConnectionLostException e)
        {
            return Fail(
                InvocationStatus.Trapped,
                $"the connection to its process was lost. {e.Message}"
            );
        }
        finally
        {
            // Stop serving the function's requests, because none may run after this method has
            // returned.
            await running.Requests.CloseAsync();
            connection.End(running);
        }
    }

    /// <summary>
    /// Returns whether a function has failed because of its deadline. A function that checks the deadline
    /// itself can stop before the node cancels it, and its timer can fire a few milliseconds early.
    /// </summary>
    private bool IsLate(Status status) =>
        status != Status.Completed
        && call.Deadline.Remaining(time).TotalMilliseconds <= (status == Status.Cancelled ? 50 : 0);

    /// <summary>
    /// Cancels the function. If an event started the function, the call waits until the function has
    /// stopped, so that the retry of the event does not overlap with this attempt.
    /// </summary>
    private void Interrupt(CancellationToken ct)
    {
        var running = _running!;
        var mayWait = call.IsEventTriggered && !caller.IsCancellationRequested;
        if (mayWait && running.TryCancel(call.App?.Retired ?? default))
        {
            _ = WaitForEndAsync(running);
        }
        else
        {
            running.Interrupt(ct);
        }
    }

    private async Task WaitForEndAsync(ProcessCall running)
    {
        _ = running.Requests.CloseAsync();
        await overdue.WaitAsync(running.Response, call, caller);
        if (!running.Response.IsCompleted)
        {
            running.Interrupt(caller);
        }
    }

    private static FunctionEvent? EventOf(Invocation call) =>
        call.Events is [var first, ..] ? first : null;

    /// <summary>Converts the result from a process to an invocation result.</summary>
    /// <remarks>
    /// Some statuses, such as overload, cause a retry that does not count as an attempt. A function
    /// that always returned such a status would be retried forever. The node therefore accepts the
    /// status only if it rejected a request of this call with the same status. Otherwise, the
    /// invocation counts as an ordinary failure, unless the function explicitly asks for a later retry.
    /// </remarks>
    private InvocationResult ConvertResult(Result result, ProcessCall running)
    {
        if (result.Status == Status.Completed)
        {
            var response = ResponseOf(result);
            return response.Error is { } wrong ? Fail(response.Status, wrong) : response;
        }

        if (result is { Status: Status.Overloaded, HttpStatus: 429 })
        {
            var header = result.Headers.FirstOrDefault(one =>
                one.Name.Equals("Retry-After", StringComparison.OrdinalIgnoreCase)
            );
            return Throttle.Parse(header?.Value, time.GetUtcNow()).ToResult();
        }

        var error = result.Error.Length == 0 ? "the function returned no reason." : result.Error;
        var rejection = running.Requests.FindRejection(result.Status);
        return result.Status == Status.BadPayload
            ? Fail(InvocationStatus.BadPayload, error)
            : Fail(rejection?.Status ?? InvocationStatus.Failed, error) with
            {
                Throttle = running.Requests.Throttle,
                Code = rejection?.Code ?? FailureCode.None,
            };
    }

    private static InvocationResult ResponseOf(Result result)
    {
        var type = result.ContentType.Length == 0 ? null : result.ContentType;
        var completed = InvocationResult.Completed(result.Body.Memory, type);
        return result.HttpStatus == 0 && result.Headers.Count == 0
            ? completed
            : completed.WithHttp(
                result.HttpStatus == 0 ? 200 : int.CreateSaturating(result.HttpStatus),
                result.Headers.Select(header => KeyValuePair.Create(header.Name, header.Value))
            );
    }

    private InvocationResult Fail(InvocationStatus status, string reason) =>
        InvocationResult.Fail(status, $"'{call.Address}' failed: {reason}");
}
