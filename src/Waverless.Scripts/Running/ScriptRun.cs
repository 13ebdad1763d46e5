using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Operations;

namespace Waverless.Scripts.Running;

/// <summary>Runs an invocation step by step. Holds no thread while the script awaits the host.</summary>
internal sealed class ScriptRun(
    LoadedScript app,
    IPreparedScript script,
    int export,
    Invocation call,
    IInvocationHost host,
    CancellationToken ct
)
{
    /// <summary>Steps after which other work gets the thread, because replies can come at once.</summary>
    private const int StepsPerSlice = 32;

    // A conflict can end a batch at any event, so only the events themselves show what is already counted.
    private static readonly ConditionalWeakTable<FunctionEvent, StrongBox<bool>> HasFailed = [];

    private long _keptBytes;
    private int _steps;
    private int _resultBytes;
    private bool _isRaw;

    private ScriptRuntime Runtime => app.Runtime;

    public ValueTask<InvocationResult> RunAsync() =>
        call.Batch is { } batch ? RunBatchAsync(batch) : RunAsync(null);

    /// <summary>Calls the function for each event, in a fresh sandbox. The events share a commit.</summary>
    private async ValueTask<InvocationResult> RunBatchAsync(EventBatch batch)
    {
        InvocationResult last = default;
        batch.HidesLaterEvents = !call.HasMiddleware;
        foreach (var item in call.BeginEvents())
        {
            last = await RunAsync(item);
            if (last.IsErrorResponse && batch.Events.Count > 1)
            {
                last = ErrorResponses.ToFailure(call, last);
            }

            if (last.Status == InvocationStatus.Throttled)
            {
                batch.RetryRestLater(last);
            }
            else if (ScriptOutcome.IsCausedByScript(last.Status))
            {
                batch.HasBadPayload |= last.Status == InvocationStatus.BadPayload;
                batch.Fail(item, last);
            }
            else if (!last.IsCompleted)
            {
                return last;
            }

            if (++_steps % StepsPerSlice == 0)
            {
                await Task.Yield();
            }
        }

        // A job runs in a batch of its own, and stores its result.
        return last.IsCompleted && batch.Events.Count == 1 ? last : InvocationResult.Completed();
    }

    /// <param name="item">The current event of a batch. Otherwise null.</param>
    private async ValueTask<InvocationResult> RunAsync(FunctionEvent? item)
    {
        var operations = new ScriptOperations(app.Environment, call, host, ct, item)
        {
            KeptBytes = _keptBytes,
        };
        IScriptInstance? instance = null;
        ScriptInput input = default;
        InvocationResult result;
        TimeSpan processorTime;
        try
        {
            ThrowIfInterrupted();
            operations.CheckChain();
            input = ScriptInput.Of(app.Environment, call, item?.Record ?? call.Event);
            ScriptTypes.Protect(call, item?.Record ?? call.Event, input.Bytes.Span);
            instance = script.CreateInstance(
                new(
                    export,
                    input.Bytes,
                    input.IsBinary,
                    operations,
                    call,
                    Runtime.Options.ResultBytesMax,
                    ct
                )
                {
                    IsRequest =
                        call.Trigger == TriggerKind.Http
                        || ((item?.Record ?? call.Event)?.Flags & EventFlags.Request)
                            == EventFlags.Request,
                }
            );
            result = await RunStepsAsync(instance, operations);
            if (result.IsCompleted && !_isRaw && app.Traits.Script!.IsTyped)
            {
                var record = item?.Record ?? call.Event;
                var catalog = (host as INodeHost)?.Catalog;
                result = result with
                {
                    Body = ScriptTypes.ForCaller(result.Body, call, record, catalog),
                };
            }
        }
        catch (Exception failure)
        {
            result = ScriptOutcome.Of(failure, call, ct) ?? ScriptOutcome.Unexpected(failure, call);
        }
        finally
        {
            processorTime = instance?.ProcessorTime ?? default;
            instance?.Dispose();
        }

        result = await operations.EndAsync(result);
        result =
            !result.IsCompleted ? Report(result)
            : _isRaw ? result
            : ScriptOutcome.WithContentType(result, call);
        _keptBytes = operations.KeptBytes;
        var (isNewCall, isNewFailure) = CountOnce(item, result.Status);
        var used = new ScriptUsage
        {
            Calls = isNewCall ? 1 : 0,
            Failures = isNewFailure ? 1 : 0,
            ProcessorTime = processorTime,
            InputBytes = input.Bytes.Length,
            OutputBytes = result.Body.Length,
            StoreBytes = operations.StoreBytes,
            HttpBytes = operations.HttpBytes,
            LogBytes = operations.LogBytes,
            CallBytes = operations.CallBytes,
        };
        Runtime.Usage.Add(call.Address.App, used);
        Runtime.Metrics.Ran(app.Language, processorTime);
        return result;
    }

    private (bool IsNewCall, bool IsNewFailure) CountOnce(
        FunctionEvent? item,
        InvocationStatus status
    )
    {
        var fails = status is not (InvocationStatus.Completed or InvocationStatus.Conflict);
        var isRerun = host is InvocationHost { IsRerun: true };
        if (item is null)
        {
            return (!isRerun, fails);
        }

        if (isRerun && HasFailed.TryGetValue(item, out var earlier))
        {
            return (false, fails && !Interlocked.Exchange(ref earlier.Value, true));
        }

        HasFailed.AddOrUpdate(item, new(fails));
        return (true, fails);
    }

    private async ValueTask<InvocationResult> RunStepsAsync(
        IScriptInstance instance,
        ScriptOperations operations
    )
    {
        ReadOnlyMemory<byte>? output = null;
        var step = await instance.StartAsync();
        while (step.Failure is null)
        {
            if (step.State == ScriptState.Returned)
            {
                output ??= step.Output;
                (host as INodeHost)?.Hold(output.Value.Length - _resultBytes);
                _resultBytes = output.Value.Length;
                _isRaw = step.IsRaw;
            }

            // Work that was not awaited can start more work or fail, so the call continues until it ends.
            if (output is { } json && !operations.HasPendingWork)
            {
                return Complete(json, hasTimers: operations.HasPending);
            }

            if (!operations.HasPending)
            {
                return InvocationResult.Fail(
                    InvocationStatus.Failed,
                    $"'{call.Address}' awaits a promise or task that can never complete, because the script "
                        + "has no pending operation or timer."
                );
            }

            if (++_steps % StepsPerSlice == 0)
            {
                await Task.Yield();
            }

            await operations.WaitAsync();
            ThrowIfInterrupted();
            if (operations.TryTakeReply(out var id, out var reply))
            {
                step = await instance.ResumeAsync(id, reply);
            }
        }

        return ScriptOutcome.Of(step.Failure, call);
    }

    private InvocationResult Complete(ReadOnlyMemory<byte> json, bool hasTimers)
    {
        if (json.Length > Runtime.Options.ResultBytesMax)
        {
            return InvocationResult.Fail(
                InvocationStatus.TooLarge,
                $"The result of '{call.Address}' has {json.Length} bytes; expected at most "
                    + $"{Runtime.Options.ResultBytesMax} (Waverless:Scripts:ResultBytesMax)."
            );
        }

        if (hasTimers)
        {
            host.Log(
                LogLevel.Warning,
                "The function returned while a timer or delay was pending, so the code after it did not "
                    + "run. Await the timer or cancel it."
            );
        }

        return InvocationResult.Completed(json);
    }

    private InvocationResult Report(InvocationResult failed)
    {
        if (
            failed is { StackTrace: { } stack, Status: not InvocationStatus.BadPayload }
            && host is INodeHost node
            && !call.IsDryRun
        )
        {
            Log.Threw(Runtime.Logger, call.Address, call.Id, node.Logs.WithoutSecrets(stack));
        }

        return ScriptOutcome.WithFrames(failed, call);
    }

    private void ThrowIfInterrupted()
    {
        if (ct.IsCancellationRequested || Runtime.Time.GetTimestamp() >= call.Deadline.Timestamp)
        {
            throw new OperationCanceledException(ct);
        }
    }
}
