using Waverless.Apps;
using Waverless.History;

namespace Waverless.Invocations;

internal sealed partial class FunctionInvoker
{
    /// <summary>
    /// Runs an invocation from the history again, in the current version of the app. There is only
    /// one attempt, without retries, and the order of events is ignored.
    /// </summary>
    public async ValueTask<InvocationResult> ReplayAsync(
        HistoryEntry entry,
        Payload input,
        Replay replay,
        CancellationToken ct
    )
    {
        if (!ready.IsReady)
        {
            return CallRejection.Stopping(entry.Function);
        }

        if (Enter(entry.Function, null, isNested: false, out var function) is { } refused)
        {
            return refused;
        }

        try
        {
            return ValidateReplay(function!, entry, replay)
                ?? await WaitAndReplayAsync(function!, entry, input, replay, ct);
        }
        catch (OperationCanceledException)
        {
            return CallRejection.Cancelled(entry.Function);
        }
        finally
        {
            function!.App.Leave();
        }
    }

    private static InvocationResult? ValidateReplay(
        DeployedFunction function,
        HistoryEntry entry,
        Replay replay
    )
    {
        var why =
            entry.Trigger == TriggerKind.Http
            && function.IsDirect
            && function.Manifest.FindHttp(entry.Cause.Method ?? "")?.Call == CallKind.Direct
                ? "responds to the HTTP request itself, which is not recorded"
            : entry.Trigger.IsKeyTrigger() && function.Manifest.ValueAtEvent
                ? "has 'value: at_event', and the value at that time is not recorded"
            : RecordedTarget.LacksQuery(entry)
                ? "reads the query string, which was not fully recorded"
            : null;
        return why is not null
                ? InvocationResult.Fail(
                    InvocationStatus.NotCallable,
                    $"'{function.Address}' {why}. The invocation cannot be run again from the history."
                )
            : replay.Preview is null ? null
            : CommitPreview.Validate(function);
    }

    private async ValueTask<InvocationResult> WaitAndReplayAsync(
        DeployedFunction function,
        HistoryEntry entry,
        Payload input,
        Replay replay,
        CancellationToken ct
    )
    {
        if (!await function.Gate.EnterAsync(ct))
        {
            return CallRejection.QueueFull(function);
        }

        try
        {
            var again = _attempts.ForReplay(function, entry, input, replay);
            return await RunRoot(function, again, runner.Time.GetTimestamp(), ct);
        }
        finally
        {
            function.Gate.Exit();
        }
    }
}
