using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.History;

namespace Waverless.Invocations;

/// <summary>Repeats recorded invocations on request.</summary>
internal sealed class ReplayCalls(
    AttemptFactory attempts,
    CallStarter starter,
    TimeProvider time,
    FunctionFinder finder,
    NodeReadiness ready
)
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

            var key = KeyOf(function!, entry, input);
            if (key is null && function!.Manifest.PartitionBy is { } source)
            {
                return InvocationResult.Fail(
                    InvocationStatus.NotCallable,
                    $"The partition key '{source.Name}' of '{function.Address}' was not recorded. Call the "
                        + "function with its key instead."
                );
            }

            hasSlot = await function!.Gate.EnterAsync(ct);
            if (!hasSlot)
            {
                return CallRejection.QueueFull(function);
            }

            var again = attempts.ForReplay(function, entry, input, replay, key);
            return await starter.RunAsync(function, again, slot: null, time.GetTimestamp(), ct);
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

    /// <summary>Returns the key in the input, which the user can edit, or else the recorded key.</summary>
    private static string? KeyOf(DeployedFunction function, HistoryEntry entry, in Payload input)
    {
        if (!function.App.Declared.IsKeyed)
        {
            return function.App.Traits.ReplayNeedsCaller ? entry.PartitionKey : null;
        }

        if (function.App.Manifest.HasTenants)
        {
            return function.NeedsFirstPartition
                ? null
                : entry.PartitionKey ?? entry.Context.Baggage.Tenant;
        }

        var source = function.Manifest.PartitionBy;
        if (entry.Trigger.IsKeyTrigger())
        {
            if (function.NeedsFirstPartition)
            {
                return null;
            }

            var key = input.Bytes.ToArray();
            return function.App.Declared.ValueIn(key) is { IsEmpty: false } value
                ? Encoding.UTF8.GetString(value)
                : source?.InKey(key) ?? entry.PartitionKey;
        }

        // The history has neither headers nor claims.
        if (
            source
            is not { Places: [{ Part: not (KeyInputPart.Header or KeyInputPart.Claim) }, ..] }
        )
        {
            return entry.PartitionKey;
        }

        var request = new InvocationRequest(entry.Function, input)
        {
            Trigger = entry.Trigger,
            HttpMethod = entry.Cause.Method,
            HttpHead = RecordedTarget.Read(entry.Cause.Path).Head,
        };
        return CallKey.Find(source, request).Key ?? entry.PartitionKey;
    }

    private static InvocationResult? ValidateReplay(
        DeployedFunction function,
        HistoryEntry entry,
        Replay replay
    )
    {
        if (FindUnrecorded(function, entry) is { } reason)
        {
            return InvocationResult.Fail(
                InvocationStatus.NotCallable,
                $"'{function.Address}' {reason}. The invocation cannot be run again from the history."
            );
        }

        return replay.Preview is null ? null : CommitPreview.Validate(function);
    }

    /// <summary>Describes an input of the function that the history lacks. Null if it has all.</summary>
    private static string? FindUnrecorded(DeployedFunction function, HistoryEntry entry)
    {
        if (
            entry.Trigger == TriggerKind.Http
            && function.IsDirect
            && function.Manifest.MatchHttp(entry.Cause.Method)?.Call == CallKind.Direct
        )
        {
            return "responds to the HTTP request itself, which is not recorded";
        }

        if (entry.Trigger.IsKeyTrigger() && function.Manifest.ValueAtEvent)
        {
            return "has 'value: at_event', and the value at that time is not recorded";
        }

        if (RecordedTarget.LacksQuery(entry))
        {
            return "reads the query string, which was not fully recorded";
        }

        if (function.App.Traits.ReadsRequests && RecordedTarget.IsTruncated(entry))
        {
            return "reads the path, which was not fully recorded";
        }

        return entry.LacksCaller
            ? "received headers, a user or a partition key that were not recorded"
            : null;
    }
}
