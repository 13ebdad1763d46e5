using System.Buffers;
using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Hosting.Health;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting.Extending;

/// <summary>
/// Supervises an app of a custom runtime. An invocation ends at its deadline even if the runtime continues.
/// The run is then abandoned, and cannot use the node any more.
/// </summary>
internal sealed class GuardedApp : ILoadedApp
{
    /// <summary>Number of abandoned runs at which the app's invocations are rejected.</summary>
    public const int AbandonedMax = 256;

    /// <summary>The same limit for runs that block a thread beyond their deadline.</summary>
    public const int BlockedMax = 16;

    private const ConfigureAwaitOptions Quietly =
        ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding;

    private readonly ILoadedApp _inner;
    private readonly GuardedRuntime _runtime;
    private readonly string _app;
    private readonly string _subject;
    private readonly AppThreads? _threads;
    private readonly Lock _lock = new();
    private int _abandoned;
    private int _late;

    public GuardedApp(ILoadedApp inner, AppVersion version, GuardedRuntime runtime)
    {
        (_inner, _runtime, _app) = (inner, runtime, version.App);
        _subject = $"'{runtime.Name}' of app '{_app}' (version {version.Hash})";
        Traits = inner.Traits ?? throw new InvalidOperationException("The app's Traits are null.");
        if (Traits is { RunsSynchronously: true, EnforcesDeadlines: false })
        {
            _threads = new AppThreads(runtime.ThreadsMax);
            Traits = Traits with { RunsSynchronously = false };
        }
    }

    public AppTraits Traits { get; }

    private GuardParts Parts => _runtime.Parts;

    public ValueTask StartAsync(CancellationToken ct) =>
        _runtime.RunOrRejectAsync(
            _app,
            nameof(StartAsync),
            AppRejectionCode.StartFailed,
            _inner.StartAsync,
            ct
        );

    public ValueTask WarmAsync(int instances, CancellationToken ct) =>
        _runtime.RunAsync(token => _inner.WarmAsync(instances, token), _runtime.LoadTimeout, ct);

    public ValueTask TrimAsync(int instances, CancellationToken ct) =>
        _runtime.RunAsync(token => _inner.TrimAsync(instances, token), _runtime.LoadTimeout, ct);

    public ValueTask DrainAsync(CancellationToken ct) =>
        _runtime.RunAsync(_inner.DrainAsync, _runtime.UnloadTimeout, ct);

    public async ValueTask DisposeAsync()
    {
        await UnloadAsync(nameof(DrainAsync), _inner.DrainAsync);
        await UnloadAsync(nameof(DisposeAsync), _ => _inner.DisposeAsync());
        _threads?.Dispose();
    }

    public ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        if (Traits.ServesHttp && call.Function.IsDirectOnly && !call.IsDirect)
        {
            return new(
                InvocationResult.Fail(
                    InvocationStatus.NotCallable,
                    $"'{call.Address}' declares only 'call: direct' and accepts only HTTP requests."
                )
            );
        }

        if (
            Volatile.Read(ref _abandoned) >= AbandonedMax
            || (_threads is not null && Volatile.Read(ref _late) >= BlockedMax)
        )
        {
            return new(
                InvocationResult.Fail(
                    InvocationStatus.Overloaded,
                    $"{_abandoned} invocations of the app '{_app}' have ended, but are still running. The "
                        + $"runtime '{_runtime.Name}' must observe its CancellationToken."
                )
            );
        }

        return Traits.EnforcesDeadlines ? RunAsync(call, host, ct) : SuperviseAsync(call, host, ct);
    }

    private async ValueTask<InvocationResult> SuperviseAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using var ending = new DeadlineSource(Parts.Time, Parts.Logger);
        ending.Arm(call.Deadline, stop.Token);
        var guarded = new GuardedHost(host, call.Address, ending.Token);
        var running = RunAsync(call, guarded, ending.Token).AsTask();
        if (!running.IsCompleted)
        {
            await WaitAsync(running, call, guarded, ending.Token, ct);
        }

        var hasEnded = running.IsCompleted;
        var closing = guarded.CloseAsync(isCancelled: !hasEnded);
        if (!hasEnded || !closing.IsCompleted)
        {
            await stop.CancelAsync();
        }

        await closing;
        if (hasEnded)
        {
            var ended = await running;
            return ended.IsCompleted && call.IsDirect && guarded.Forwarding is null
                ? Failed(
                    call,
                    "The request has 'call: direct', but was not passed to ForwardHttpAsync."
                )
                : ended;
        }

        var result = Interrupted(call);
        Parts.Health.Observe(AbandonAsync(running, call, result.Status), "a runtime");
        return result;
    }

    /// <summary>Waits until the run has ended or must be abandoned.</summary>
    private async Task WaitAsync(
        Task running,
        Invocation call,
        GuardedHost host,
        CancellationToken ending,
        CancellationToken caller
    )
    {
        if (call.IsDirect)
        {
            await running
                .WaitAsync(call.ResponseDeadline.Remaining(Parts.Time), Parts.Time, ending)
                .ConfigureAwait(Quietly);
            if (!running.IsCompleted && host.Forwarding is { } forwarding)
            {
                // The node limits the time of a forwarded request itself.
                await forwarding.ConfigureAwait(Quietly);
                await _runtime.Overdue.TryWaitForEndAsync(running);
            }

            return;
        }

        await running.WaitAsync(ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.IsCompleted && call.IsEventTriggered)
        {
            // The retry of an event must not overlap with this attempt.
            await _runtime.Overdue.WaitAsync(running, call, caller);
        }
    }

    private async ValueTask<InvocationResult> RunAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        try
        {
            if (RequestInput.HasArguments(call))
            {
                return RequestInput.RejectArguments(call);
            }

            var reading = PayloadReader.ReadAsync(
                RequestInput.PayloadOf(call),
                call.Function.Limits.Body,
                ct
            );
            var (input, rejection) = Traits.RunsSynchronously ? host.Wait(reading) : await reading;
            if (rejection is { } unread)
            {
                return unread.WithFunction(call.Address);
            }

            // An abandoned run must not read a buffer that the node has reused for another request.
            var own = call.WithInput(
                Traits.EnforcesDeadlines || input.Bytes.IsEmpty || call.IsEventTriggered
                    ? input
                    : Payload.From(input.Bytes.ToArray(), input.ContentType)
            );
            return Check(
                call,
                await (
                    _threads?.InvokeAsync(_inner, own, host, ct)
                    ?? _inner.InvokeAsync(own, host, ct)
                )
            );
        }
        catch (InvocationRefusedException refused)
        {
            return ErrorTexts.OfRuntime(
                InvocationResult.Fail(refused.Status, refused.Message, refused.Code)
            );
        }
        catch (OperationCanceledException)
            when (ct.IsCancellationRequested
                || call.IsDirect
                || IsDue(call)
                || host is GuardedHost { IsClosed: true }
            )
        {
            return ct.IsCancellationRequested
                ? Interrupted(call)
                : InvocationOutcome.TimedOut(call);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The exception can contain sensitive input, which the node masks only in the result.
            _runtime.Faults.Fail(
                $"InvokeAsync threw {e.GetType().Name} for '{call.Address}'; expected a failed result. The "
                    + "history contains the stack trace."
            );
            return Failed(call, e.Message) with { StackTrace = StackTraces.Of(e) };
        }
    }

    private InvocationResult Check(Invocation call, in InvocationResult result)
    {
        _runtime.Faults.Succeed();
        return result switch
        {
            { IsCompleted: true, ContentType: { } type } when !HeaderRules.IsValue(type) => Failed(
                call,
                "The media type contains characters that are not printable ASCII."
            ),
            { IsCompleted: true } => result,
            { Status: InvocationStatus.Cancelled } when IsDue(call) => InvocationOutcome.TimedOut(
                call
            ),
            _ when !Enum.IsDefined(result.Status) => Failed(
                call,
                $"The status {result.Status} is unknown."
            ),
            { Error: null } => result with
            {
                Error = $"'{call.Address}' ended with {result.Status}.",
            },
            _ => ErrorTexts.OfRuntime(result),
        };
    }

    private static InvocationResult Failed(Invocation call, string reason) =>
        InvocationResult.Fail(
            InvocationStatus.Failed,
            $"The runtime of '{call.Address}' failed: {reason}"
        );

    private TimeSpan TimeLeft(Invocation call) =>
        (call.IsDirect ? call.ResponseDeadline : call.Deadline).Remaining(Parts.Time);

    // Timers can fire a few milliseconds early.
    private bool IsDue(Invocation call) => TimeLeft(call).TotalMilliseconds < 20;

    private InvocationResult Interrupted(Invocation call) =>
        IsDue(call) ? InvocationOutcome.TimedOut(call) : InvocationOutcome.Cancelled(call);

    private async Task AbandonAsync(Task running, Invocation call, InvocationStatus status)
    {
        var count = Interlocked.Increment(ref _abandoned);
        if (!await _runtime.Overdue.TryWaitForEndAsync(running, TimeLeft(call)))
        {
            Parts.Logger.FunctionAbandoned(call.Address, call.Id, status, count);
            CountLate(1);
            await running.ConfigureAwait(Quietly);
            CountLate(-1);
        }

        Interlocked.Decrement(ref _abandoned);
    }

    private void CountLate(int change)
    {
        lock (_lock)
        {
            _late += change;
            if (_late == 0)
            {
                Parts.Health.Clear(HostWork.Runtime, _subject);
            }
            else if (change > 0)
            {
                Parts.Health.GiveUp(
                    HostWork.Runtime,
                    _subject,
                    "Invocations are still running after their deadlines"
                );
            }
        }
    }

    private async Task UnloadAsync(string method, Func<CancellationToken, ValueTask> step)
    {
        try
        {
            await _runtime.RunAsync(step, _runtime.UnloadTimeout, CancellationToken.None);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _runtime.Faults.Fail($"{method} of app '{_app}' ended with {e.GetType().Name}.", e);
        }
    }
}
