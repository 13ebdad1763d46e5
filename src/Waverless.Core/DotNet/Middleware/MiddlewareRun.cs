using System.Runtime.ExceptionServices;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime.Middleware;

/// <summary>Passes one run through the middleware, and reports its outcome. Thread-safe.</summary>
internal abstract class MiddlewareRun(MiddlewarePipeline pipeline, Invocation call)
{
    private readonly Lock _lock = new();
    private Stack<Func<RunOutcome, Task>>? _callbacks;
    private TaskCompletionSource? _codeEnded;
    private Failure? _failure;
    private int _position;
    private bool _isClosed;
    private bool _isReported;

    public Invocation Call => call;

    public bool HasCallbacks => _callbacks is not null;

    public abstract IServiceProvider Services { get; }

    public abstract CancellationToken CancellationToken { get; }

    protected MiddlewarePipeline Pipeline => pipeline;

    /// <summary>Context of the function, or of the turn that runs the step.</summary>
    protected abstract FunctionContext Owner { get; }

    public virtual ValueTask<IList<object?>> GetArgumentsAsync() => new(Array.Empty<object?>());

    /// <summary>Runs the middleware at a position, or the user's code after the last middleware.</summary>
    public async ValueTask<InvocationResult> ContinueAsync(MiddlewareContext context, int position)
    {
        var ended = Enter(position);
        try
        {
            var result = await (ended is null ? pipeline.RunAt(position, context) : RunCodeAsync());
            if (!result.IsCompleted)
            {
                _failure = new(result, null);
            }

            return result;
        }
        catch (Exception thrown)
        {
            Fail(thrown);
            throw;
        }
        finally
        {
            ended?.SetResult();
        }
    }

    /// <summary>Rolls the run back, whatever the middleware returns.</summary>
    public void Fail(Exception thrown) =>
        _failure = new(default, ExceptionDispatchInfo.Capture(thrown));

    public void AddCallback(Func<RunOutcome, Task> callback)
    {
        lock (_lock)
        {
            if (_isReported)
            {
                throw CallGate.Ended(call.Address);
            }

            (_callbacks ??= new()).Push(callback);
        }
    }

    /// <summary>Runs the callbacks. Later calls have no effect. Never throws.</summary>
    public async ValueTask ReportAsync(RunOutcome outcome)
    {
        Stack<Func<RunOutcome, Task>>? callbacks;
        lock (_lock)
        {
            _isClosed = _isReported = true;
            (callbacks, _callbacks) = (_callbacks, null);
        }

        if (callbacks is not null)
        {
            var (timeout, time) = (call.Function.Limits.Timeout, pipeline.Environment.Time);
            await LogFailureAsync(() => RunAllAsync().WithinAsync(timeout, time));
        }

        async Task RunAllAsync()
        {
            // The callbacks of a called function must not join the transaction of its caller.
            InvocationResources.Running = null;
            foreach (var callback in callbacks)
            {
                await LogFailureAsync(() => callback(outcome));
            }
        }
    }

    protected abstract ValueTask<InvocationResult> RunCodeAsync();

    /// <summary>Returns the failure that rolls back a run for which middleware returned success.</summary>
    protected virtual InvocationResult RollBack(InvocationResult success, Failure failure)
    {
        failure.Thrown?.Throw();
        return failure.Result;
    }

    protected async ValueTask<InvocationResult> RunPipelineAsync(MiddlewareContext context)
    {
        InvocationResult result;
        try
        {
            result = await ContinueAsync(context, 0);
        }
        finally
        {
            // Middleware that has not awaited the function must not commit a part of its writes.
            await (Close()?.Task ?? Task.CompletedTask);
        }

        return result.IsCompleted && _failure is { } failure ? RollBack(result, failure) : result;
    }

    /// <summary>Keeps the user's code from starting. Returns its end, or null if it has not begun.</summary>
    protected TaskCompletionSource? Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            return _codeEnded;
        }
    }

    private TaskCompletionSource? Enter(int position)
    {
        lock (_lock)
        {
            if (position != _position)
            {
                throw new InvalidOperationException(
                    $"A middleware of '{call.Address}' called 'next' twice in one transaction. To run the "
                        + "function again, let the run fail and configure retries."
                );
            }

            if (_isClosed)
            {
                throw new OperationCanceledException(
                    $"A middleware of '{call.Address}' called 'next' after the run had ended."
                );
            }

            return _position++ == pipeline.Count ? _codeEnded = new() : null;
        }
    }

    private async Task LogFailureAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure)
        {
            pipeline.Environment.Log.OutcomeCallbackFailed(
                Owner.MaskSecrets(failure),
                call.Address,
                call.Id
            );
        }
    }

    /// <summary>The failed result or the exception of a call of <c>next</c>.</summary>
    protected sealed record Failure(InvocationResult Result, ExceptionDispatchInfo? Thrown);
}
