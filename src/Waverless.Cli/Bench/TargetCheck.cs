using System.Net;
using Waverless.Cli.Nodes;
using Waverless.Experiments.Load;

namespace Waverless.Cli.Bench;

/// <summary>Rejects a target before it is measured.</summary>
internal static class TargetCheck
{
    /// <summary>Sends one request to check that the target can be called.</summary>
    /// <exception cref="ToolException">
    /// The server is unreachable, the path does not exist, or the caller is not allowed to call it.
    /// </exception>
    public static async Task CheckAsync(this HttpTarget target, CancellationToken ct)
    {
        using var request = target.Call.ToRequest();
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(target.Call.Timeout);
        HttpResponseMessage response;
        try
        {
            response = await target.Client.SendAsync(request, patience.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // A slow target is not an error. The measured latencies will show it.
            return;
        }
        catch (HttpRequestException e)
        {
            throw NodeFailures.Unreachable(target.Call.Url, e);
        }

        using (response)
        {
            ExitCode? exit = response.StatusCode switch
            {
                HttpStatusCode.NotFound => ExitCode.NotFound,
                HttpStatusCode.MethodNotAllowed => ExitCode.Failed,
                HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => ExitCode.Refused,
                _ => null,
            };
            if (exit is { } useless)
            {
                throw new ToolException(
                    useless,
                    "not_callable",
                    $"{target.Call.Method} {target.Call.Url} returned status {(int)response.StatusCode}: "
                        + await NodeFailures.ReadReasonAsync(response, ct),
                    "Check --method, --header and --url."
                );
            }
        }
    }
}
