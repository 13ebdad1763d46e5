using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Processes.Calls;
using Waverless.Processes.Http;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Scheduling;

namespace Waverless.Processes.Instances;

/// <summary>A loaded app version whose functions run in a process. Thread-safe.</summary>
/// <param name="unload">Called after the last call has ended and the process has stopped.</param>
/// <param name="instance">Process of the app.</param>
/// <param name="deadlines">Provides the cancellation tokens for deadlines.</param>
/// <param name="overdue">Waits for functions that ignore their cancellation.</param>
/// <param name="time">Clock of the node.</param>
internal sealed class ProcessApp(
    Action unload,
    SharedInstance instance,
    DeadlineSourcePool deadlines,
    OverdueRuns overdue,
    TimeProvider time
) : ILoadedApp, IWarmableApp
{
    private readonly InFlight _calls = new();

    /// <summary>The traits that all programs have.</summary>
    public static AppTraits CommonTraits { get; } =
        new(InstanceKind.Shared, RunsSynchronously: false, CommitMode.Atomic)
        {
            SupportedSettings = RuntimeSettings.All,
            EnforcesDeadlines = true,
            ServesHttp = true,
            ReadsRequests = true,
        };

    public AppTraits Traits { get; } = CommonTraits with { IdleTimeout = instance.IdleTimeout };

    public async ValueTask StartAsync(CancellationToken ct)
    {
        try
        {
            (await instance.EnterAsync(ct, tells: true)).Users.Exit();
        }
        catch (StartFailedException e)
        {
            throw new AppRejectedException(
                instance.App,
                AppRejectionCode.StartFailed,
                [$"The app's process did not start. {e.Report}"],
                e
            );
        }
    }

    public async ValueTask WarmAsync(int instances, CancellationToken ct)
    {
        if (instances <= 0)
        {
            return;
        }

        try
        {
            (await instance.EnterAsync(ct)).Users.Exit();
        }
        catch (StartFailedException)
        {
            // Ignore the failed start here. The error is already logged, and later function calls
            // report it.
        }
    }

    public bool IsWarm => instance.IsWarm;

    public long MemoryBytes => instance.MemoryBytes;

    public TimeSpan? StartDuration => instance.StartDuration;

    public void Hold(bool isHeld) => instance.IsHeld = isHeld;

    public ValueTask TrimAsync(int instances, CancellationToken ct) =>
        instances > 0 ? ValueTask.CompletedTask : instance.TrimAsync();

    public ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        if (!_calls.TryEnter())
        {
            var gone = Fail(InvocationStatus.Unavailable, call, "is being replaced or unloaded.");
            return new ValueTask<InvocationResult>(gone);
        }

        return call.IsDirect ? ForwardHttpAsync(call, host, ct) : CallAsync(call, host, ct);
    }

    public ValueTask DrainAsync(CancellationToken ct) => new(_calls.CloseAsync(ct));

    public async ValueTask DisposeAsync()
    {
        await _calls.CloseAsync(CancellationToken.None);
        await instance.DisposeAsync();
        unload();
    }

    /// <summary>
    /// Calls a function through the process protocol. Do not split this method: the overhead of one
    /// more async method exceeds the cost of handling the call's frames.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<InvocationResult> CallAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        DeadlineSource? deadline = null;
        ProcessInstance? process = null;
        try
        {
            // Apps built for the original Waverless do not serve HTTP. Their functions are called
            // through the process protocol even if they declare 'call: direct'.
            if (call.Function.IsDirectOnly && call.App?.Traits.ServesHttp != false)
            {
                return Fail(
                    InvocationStatus.NotCallable,
                    call,
                    "declares only 'call: direct' and accepts only HTTP requests."
                );
            }

            if (RequestInput.HasArguments(call))
            {
                return RequestInput.RejectArguments(call);
            }

            deadline = deadlines.Rent(call.Deadline, ct);
            var ending = deadline.Token;
            ending.ThrowIfCancellationRequested();
            var bodyMax = call.Function.Limits.Body;
            var body = await PayloadReader.ReadAsync(call.Payload, bodyMax, ending);
            if (body.Rejection is { } refusal)
            {
                return refusal;
            }

            process = await instance.EnterAsync(ending);
            host.InstanceReady();
            var run = new CallRun(call, body.Payload, host, overdue, time, ct);
            var connection = process.Connection;
            return call.IsBatch
                ? await BatchRun.RunAsync(call, run, connection, ending)
                : await run.CallAsync(connection, null, ending);
        }
        catch (StartFailedException e)
        {
            return NoProcess(call, e);
        }
        catch (OperationCanceledException)
        {
            return ct.IsCancellationRequested && call.Deadline.Remaining(time) > TimeSpan.Zero
                ? Fail(
                    InvocationStatus.Cancelled,
                    call,
                    "was cancelled, because its caller disconnected or the node is stopping."
                )
                : Fail(
                    InvocationStatus.TimedOut,
                    call,
                    $"did not end by its deadline; its configured timeout is {call.Function.Limits.Timeout}."
                        + call.WaitReasonText
                );
        }
        finally
        {
            process?.Users.Exit();
            if (deadline is not null)
            {
                deadlines.Return(deadline);
            }

            _calls.Exit();
        }
    }

    private async ValueTask<InvocationResult> ForwardHttpAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var starting = deadlines.Rent(call.ResponseDeadline, ct);
        try
        {
            var process = await instance.EnterAsync(starting.Token);
            host.InstanceReady();
            try
            {
                return await ExchangeRun.ForwardAsync(call.Address.App, process, host, ct);
            }
            finally
            {
                process.Users.Exit();
            }
        }
        catch (StartFailedException e)
        {
            return NoProcess(call, e);
        }
        catch (OperationCanceledException)
        {
            return ct.IsCancellationRequested
                ? Fail(
                    InvocationStatus.Cancelled,
                    call,
                    "was cancelled, because its caller disconnected or the node is stopping."
                )
                : Fail(
                    InvocationStatus.TimedOut,
                    call,
                    $"did not start its response within {call.Function.Limits.Timeout}."
                );
        }
        finally
        {
            deadlines.Return(starting);
            _calls.Exit();
        }
    }

    private static InvocationResult NoProcess(Invocation call, StartFailedException reason) =>
        Fail(InvocationStatus.Unavailable, call, $"has no running process. {reason.Message}");

    private static InvocationResult Fail(InvocationStatus status, Invocation call, string what) =>
        InvocationResult.Fail(status, $"'{call.Address}' {what}");
}
