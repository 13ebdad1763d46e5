using Waverless.Invocations;
using Waverless.Processes.Instances;

namespace Waverless.Processes.Http;

/// <summary>
/// Forwards one HTTP request to the HTTP server of a process. While the function handles the request,
/// it can call back into the node.
/// </summary>
internal sealed class ExchangeRun : IDisposable
{
    private readonly Invocation _call;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _ending;
    private readonly CancellationTokenRegistration _disconnected;
    private CancellationTokenRegistration _retired;

    /// <summary>Prepares the forwarding of a request.</summary>
    /// <param name="call">Invocation of the HTTP request.</param>
    /// <param name="time">Clock of the node.</param>
    /// <param name="caller">Cancelled when the client disconnects.</param>
    public ExchangeRun(Invocation call, TimeProvider time, CancellationToken caller)
    {
        (_call, _time) = (call, time);
        _ending = new CancellationTokenSource(call.ResponseDeadline.Remaining(time), time);
        _disconnected = caller.UnsafeRegister(
            static self => ((ExchangeRun)self!)._ending.Cancel(),
            this
        );
    }

    /// <summary>Cancelled when the response times out or the client disconnects.</summary>
    public CancellationToken Ending => _ending.Token;

    /// <summary>Forwards the request to the process.</summary>
    public async ValueTask<InvocationResult> ForwardAsync(
        IHttpExchange exchange,
        ProcessInstance process,
        IInvocationHost host
    )
    {
        var connection = process.Connection;
        var running = connection.Begin(_call.Address.App, host, isAsked: false);
        try
        {
            var http = process.Http!;
            var result = await exchange.ForwardAsync(http, running.Id, OnResponseStarted, Ending);
            connection.HasCompletedCall |= result.IsCompleted;
            return result;
        }
        finally
        {
            // Close the function's request queue, because the IInvocationHost must not be used
            // after this method returns.
            await running.Requests.CloseAsync();
            connection.End(running);
        }
    }

    public void Dispose()
    {
        _disconnected.Dispose();
        _retired.Dispose();
        _ending.Dispose();
    }

    /// <summary>
    /// Called when the response starts. Lifts the function's timeout, so that a streamed response can
    /// continue. The timeout starts again if the app version is retired.
    /// </summary>
    private void OnResponseStarted()
    {
        _ending.CancelAfter(_call.Deadline.Remaining(_time));
        _retired = _call.App!.Retired.UnsafeRegister(
            static self => ((ExchangeRun)self!).StartTimeout(),
            this
        );
    }

    private void StartTimeout() => _ending.CancelAfter(_call.Function.Limits.Timeout);
}
