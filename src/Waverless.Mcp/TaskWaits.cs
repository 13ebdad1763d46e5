using Microsoft.Extensions.Hosting;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;
using Waverless.Kv;

namespace Waverless.Mcp;

/// <summary>Waits for the jobs and workflows of clients without tasks. Thread-safe.</summary>
internal sealed class TaskWaits(IHostApplicationLifetime host)
{
    private const int DisconnectedMax = 100;
    private const string Cancelled = "The work was cancelled.";

    private static readonly TimeSpan FirstPollDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private int _disconnected;

    /// <summary>Returns the result, and reports the progress until then.</summary>
    /// <param name="tasks">The tasks of the user.</param>
    /// <param name="id">Id of the task.</param>
    /// <param name="request">The call.</param>
    /// <param name="cancelled">Signals that the client has cancelled the call.</param>
    /// <param name="closed">Signals that the connection has closed.</param>
    public async Task<CallToolResult> WaitAsync(
        ToolTasks tasks,
        string id,
        RequestContext<CallToolRequestParams> request,
        CancellationToken cancelled,
        CancellationToken closed
    )
    {
        var stopping = host.ApplicationStopping;
        var result = await PollUntilAsync(request, closed);
        if (result is null && !cancelled.IsCancellationRequested)
        {
            // The client can still cancel the work over another connection.
            try
            {
                if (Interlocked.Increment(ref _disconnected) <= DisconnectedMax)
                {
                    result = await PollUntilAsync(null, stopping);
                }
            }
            finally
            {
                Interlocked.Decrement(ref _disconnected);
            }
        }

        // A stopping host closes connections itself.
        if (
            result is null
            && cancelled.IsCancellationRequested
            && !(cancelled == closed && stopping.IsCancellationRequested)
        )
        {
            await tasks.CancelAsync(id, CancellationToken.None);
        }

        closed.ThrowIfCancellationRequested();
        return result ?? ToolResults.Error(Cancelled);

        async Task<CallToolResult?> PollUntilAsync(
            RequestContext<CallToolRequestParams>? client,
            CancellationToken end
        )
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancelled, end);
            try
            {
                return await PollAsync(tasks, id, client, either.Token);
            }
            catch (Exception) when (either.IsCancellationRequested)
            {
                return null;
            }
        }
    }

    private static async Task<CallToolResult> PollAsync(
        ToolTasks tasks,
        string id,
        RequestContext<CallToolRequestParams>? client,
        CancellationToken ct
    )
    {
        TaskState? state = null;
        string? error = null;
        var reported = -1f;
        for (var delay = FirstPollDelay; ; delay = delay < PollInterval ? delay * 2 : delay)
        {
            var before = state;
            try
            {
                state = await tasks.FindAsync(id, ct);
            }
            catch (StorageException outage) when (outage.Error == StorageError.Unavailable)
            {
                // The work continues after an outage, a move or an import.
                await Task.Delay(PollInterval, ct);
                continue;
            }

            switch (state)
            {
                case null:
                    return ToolResults.Error("The work has been deleted.");
                case { Status: McpTaskStatus.InputRequired }:
                    await tasks.CancelAsync(id, ct);
                    return ToolResults.Error(
                        "The tool has a question, which needs a client with tasks and protocol 2026-07-28."
                    );
                case { Status: not McpTaskStatus.Working }:
                    return state.Result ?? ToolResults.Error(state.Message ?? error ?? Cancelled);
                case { RepeatedError: { } repeated } when client is not null:
                    // The next attempt can still succeed before the cancellation arrives.
                    error = repeated;
                    await tasks.CancelAsync(id, ct);
                    break;
            }

            // Progress must increase, but ContinueAsNew resets the number of steps.
            var progress =
                state.Steps is { } steps && state != before
                    ? Math.Max(steps, reported + 1)
                    : (float?)state.Progress;
            if (progress > reported && client?.Params.ProgressToken is { } token)
            {
                reported = progress.Value;
                await client.Server.NotifyProgressAsync(
                    token,
                    new()
                    {
                        Progress = reported,
                        Total = state.Steps is null ? 1 : null,
                        Message = state.Message,
                    },
                    cancellationToken: ct
                );
            }

            await Task.Delay(delay, ct);
        }
    }
}
