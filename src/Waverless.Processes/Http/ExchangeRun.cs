using Waverless.Invocations;
using Waverless.Processes.Instances;

namespace Waverless.Processes.Http;

/// <summary>
/// Forwards one HTTP request to the HTTP server of a process. While the function handles the request,
/// it can call back into the node.
/// </summary>
internal static class ExchangeRun
{
    public static async ValueTask<InvocationResult> ForwardAsync(
        string app,
        ProcessInstance process,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var connection = process.Connection;
        var running = connection.Begin(app, host, isAsked: false);
        try
        {
            var result = await host.ForwardHttpAsync(process.Http!, running.Id, ct);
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
}
