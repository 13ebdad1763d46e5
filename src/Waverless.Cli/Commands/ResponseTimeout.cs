using System.Globalization;

namespace Waverless.Cli.Commands;

/// <summary>
/// Limits how long a command waits for a response. The limit is needed because a suspended server
/// process accepts connections but never responds.
/// </summary>
internal static class ResponseTimeout
{
    /// <summary>Sends a request and waits for the response with a time limit.</summary>
    /// <param name="run">The running command.</param>
    /// <param name="longest">Maximum time for the response.</param>
    /// <param name="ask">Sends the request.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <exception cref="ToolException">The node did not respond in time.</exception>
    public static async Task<T> WithinAsync<T>(
        this CommandRun run,
        TimeSpan longest,
        Func<CancellationToken, Task<T>> ask,
        CancellationToken ct
    )
    {
        using var late = new CancellationTokenSource(longest, run.Terminal.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, late.Token);
        try
        {
            return await ask(end.Token);
        }
        catch (OperationCanceledException)
            when (late.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            var seconds = longest.TotalSeconds.ToString("0.#", CultureInfo.InvariantCulture);
            throw new ToolException(
                ExitCode.TimedOut,
                "timed_out",
                $"The server at {run.Url.Authority} did not respond within {seconds} s."
            );
        }
    }
}
