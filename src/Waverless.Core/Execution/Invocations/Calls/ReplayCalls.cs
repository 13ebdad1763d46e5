using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.History;

namespace Waverless.Invocations;

/// <summary>Repeats recorded invocations on request.</summary>
internal sealed class ReplayCalls(FunctionRunner runner, FunctionFinder finder, NodeReadiness ready)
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

        if (finder.Enter(entry.Function, null, isNested: false, out var function) is { } refused)
        {
            return refused;
        }

        var hasSlot = false;
        try
        {
            if (ValidateReplay(function!, entry, replay) is { } invalid)
            {
                return invalid;
            }

            hasSlot = await function!.Gate.EnterAsync(ct);
            if (!hasSlot)
            {
                return CallRejection.QueueFull(function);
            }

            var again = new AttemptFactory(runner).ForReplay(function, entry, input, replay);
            return await runner.Starter.RunAsync(
                function,
                again,
                slot: null,
                runner.Time.GetTimestamp(),
                ct
            );
        }
        catch (OperationCanceledException)
        {
            return CallRejection.Cancelled(entry.Function);
        }
        finally
        {
            FunctionFinder.Leave(function!, hasSlot);
        }
    }

    private static InvocationResult? ValidateReplay(
        DeployedFunction function,
        HistoryEntry entry,
        Replay replay
    )
    {
        var reason =
            entry.Trigger == TriggerKind.Http
            && function.IsDirect
            && function.Manifest.FindHttp(entry.Cause.Method ?? "")?.Call == CallKind.Direct
                ? "responds to the HTTP request itself, which is not recorded"
            : entry.Trigger.IsKeyTrigger() && function.Manifest.ValueAtEvent
                ? "has 'value: at_event', and the value at that time is not recorded"
            : RecordedTarget.LacksQuery(entry)
                ? "reads the query string, which was not fully recorded"
            : null;
        return reason is not null
                ? InvocationResult.Fail(
                    InvocationStatus.NotCallable,
                    $"'{function.Address}' {reason}. The invocation cannot be run again from the history."
                )
            : replay.Preview is null ? null
            : CommitPreview.Validate(function);
    }
}
