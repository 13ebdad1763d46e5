using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>
/// Calls functions on behalf of host code, HTTP requests and other functions. Applies the admission
/// limits and selects the thread. Optionally waits for the call's cascade, that is, all functions
/// that the call triggers directly or indirectly.
/// </summary>
/// <param name="runner">Runs the functions.</param>
/// <param name="catalog">Deployed apps.</param>
/// <param name="backlog">Limits the waiting events.</param>
/// <param name="cascades">Cascades that callers wait for.</param>
/// <param name="threads">Threads that run synchronous functions.</param>
/// <param name="ready">Delays calls until the node is ready.</param>
/// <param name="router">
/// Decides on which node a call runs. Null if all calls run on this node.
/// </param>
internal sealed partial class FunctionInvoker(
    FunctionRunner runner,
    AppCatalog catalog,
    Backlog backlog,
    CascadeRegistry cascades,
    IGuestThreads threads,
    NodeReadiness ready,
    ICallRouter? router
) : IFunctionInvoker
{
    private readonly AttemptFactory _attempts = new(runner);
    private readonly IdempotentCalls _idempotency = new(runner.Commits, runner.Time);
    private volatile bool _isStopping;

    /// <summary>Counts the calls by host code. Null if they are not counted.</summary>
    public NodeActivity? Activity { get; init; }

    /// <summary>Limits the memory of buffered payloads.</summary>
    public required PayloadBudget Budget { get; init; }

    /// <summary>Rejects new calls, except those from functions that are still running.</summary>
    public void Stop() => _isStopping = true;

    public ValueTask<InvocationResult> InvokeAsync(
        InvocationRequest request,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        ArgumentNullException.ThrowIfNull(request);
        return Activity is { } activity
            ? TrackAsync(activity, request, ct)
            : RouteAsync(request, ct);
    }

    // A separate method, so that the closure is allocated only if Activity is set.
    private ValueTask<InvocationResult> TrackAsync(
        NodeActivity activity,
        InvocationRequest request,
        CancellationToken ct
    ) => activity.TrackAsync(() => RouteAsync(request, ct));

    private ValueTask<InvocationResult> RouteAsync(InvocationRequest request, CancellationToken ct)
    {
        if (!ready.IsReady)
        {
            return InvokeWhenReadyAsync(request, ct);
        }

        var function = request.Target;
        if (
            (_isStopping || function?.App.TryEnter() != true)
            && Enter(request.Function, null, isNested: false, out function) is { } refused
        )
        {
            return new ValueTask<InvocationResult>(refused);
        }

        if (router is null)
        {
            return Admit(function!, request, ct);
        }

        // Whether a .NET function uses a database transaction is known only when the function runs.
        return
            function!.App.Loaded.Traits.Kind == InstanceKind.Managed
            && request.Payload.Reader is null
            ? RunWithRedirectsAsync(router, function, request, ct)
            : PlaceAsync(router, function, request, ct);
    }

    /// <summary>
    /// Runs a call on another node, or on this node if the router does not forward the call.
    /// </summary>
    private async ValueTask<InvocationResult> ForwardAsync(
        ICallRouter router,
        CallPlace place,
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var isHere = false;
        ForwardedCall forwarded;
        try
        {
            forwarded = await router.ForwardAsync(place, function, null, request, ct);
            if (forwarded.Result is { } answer)
            {
                return answer;
            }

            isHere = true;
        }
        finally
        {
            if (!isHere)
            {
                function.App.Leave();
            }
        }

        return forwarded.Resolve(await Admit(function, request, ct));
    }

    private async ValueTask<InvocationResult> InvokeWhenReadyAsync(
        InvocationRequest request,
        CancellationToken ct
    )
    {
        try
        {
            await ready.EnsureOpen().OrCancelledAsync(ct);
        }
        catch (OperationCanceledException)
        {
            return ct.IsCancellationRequested
                ? CallRejection.Cancelled(request.Function)
                : CallRejection.Stopping(request.Function);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return InvocationResult.Fail(
                InvocationStatus.Unavailable,
                $"The node did not start: {failure.Message}"
            );
        }

        return await RouteAsync(request, ct);
    }

    /// <summary>
    /// Finds a function and prevents its app version from being unloaded. Returns null on success,
    /// otherwise the result that rejects the call.
    /// </summary>
    private InvocationResult? Enter(
        FunctionAddress address,
        DeployedApp? version,
        bool isNested,
        out DeployedFunction? function
    )
    {
        if (version is not null && version.Functions.TryGetValue(address.Function, out function))
        {
            // No need to check whether the app version is being unloaded. The calling function keeps
            // the version loaded until this call returns.
            version.EnterNested();
            return null;
        }

        if (_isStopping && !isNested)
        {
            function = null;
            return CallRejection.Stopping(address);
        }

        while (true)
        {
            var snapshot = catalog.Current;
            if (!snapshot.TryFind(address.App, address.Function, out function))
            {
                return CallRejection.NotFound(snapshot, address);
            }

            if (function.App.TryEnter())
            {
                return null;
            }

            if (!_isStopping)
            {
                continue;
            }

            if (!isNested)
            {
                return CallRejection.Stopping(address);
            }

            function.App.EnterNested();
            return null;
        }
    }

    /// <summary>
    /// Runs a function that <see cref="Enter"/> has found, or rejects the call. In both cases, the
    /// call's reference to the app version is released afterwards.
    /// </summary>
    private ValueTask<InvocationResult> Admit(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        if (ct.IsCancellationRequested)
        {
            function.App.Leave();
            return new ValueTask<InvocationResult>(CallRejection.Cancelled(function.Address));
        }

        if (!backlog.HasRoom(function.Address.App))
        {
            function.App.Leave();
            return Reject(
                function,
                InvocationStatus.Overloaded,
                $"The backlog of '{function.Address.App}' is full; try again later."
            );
        }

        var isSimple = request.Payload.Reader is null && !request.WaitForCascade;
        if (!isSimple || !function.Gate.TryEnter())
        {
            return AdmitLaterAsync(function, request, ct);
        }

        var now = runner.Time.GetTimestamp();
        var deadline = _attempts.DeadlineOf(function, request, now);
        var running = RunAdmitted(function, request, request.Payload, null, deadline, now, ct);
        if (!running.IsCompletedSuccessfully)
        {
            return LeaveLaterAsync(running, function);
        }

        function.Gate.Exit();
        function.App.Leave();
        return running;
    }

    private static async ValueTask<InvocationResult> LeaveLaterAsync(
        ValueTask<InvocationResult> running,
        DeployedFunction function
    )
    {
        try
        {
            return await running;
        }
        finally
        {
            function.Gate.Exit();
            function.App.Leave();
        }
    }

    private async ValueTask<InvocationResult> AdmitLaterAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var deadline = _attempts.DeadlineOf(function, request, runner.Time.GetTimestamp());
        using var timeout = new CancellationTokenSource(
            deadline.Remaining(runner.Time),
            runner.Time
        );
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        var cascade = request.WaitForCascade ? cascades.Begin() : null;
        try
        {
            var result = await WaitAndRunAsync(function, request, cascade, deadline, either, ct);
            if (cascade is null)
            {
                return result;
            }

            // The call has already released its concurrency slot, so waiting for the cascade does not
            // block other calls.
            cascade.RootEnded(failed: !result.IsCompleted);
            await cascades.WaitAsync(cascade, either.Token);
            return result with { Cascade = cascade.CreateReport() };
        }
        catch (OperationCanceledException)
        {
            return ct.IsCancellationRequested
                ? CallRejection.Cancelled(function.Address)
                : runner.Listeners.Rejected(
                    function,
                    InvocationResult.Fail(
                        InvocationStatus.TimedOut,
                        $"'{function.Address}' did not start before the deadline."
                    )
                );
        }
        finally
        {
            if (cascade is not null)
            {
                cascades.Close(cascade);
            }

            function.App.Leave();
        }
    }

    private async ValueTask<InvocationResult> WaitAndRunAsync(
        DeployedFunction function,
        InvocationRequest request,
        Cascade? cascade,
        Deadline deadline,
        CancellationTokenSource either,
        CancellationToken ct
    )
    {
        if (!await function.Gate.EnterAsync(either.Token))
        {
            return runner.Listeners.Rejected(function, CallRejection.QueueFull(function));
        }

        try
        {
            // An idempotency key needs the hash of the whole payload before the function starts.
            var readers = function.App.Loaded.Traits.StreamReaders;
            if (request.IdempotencyKey is null && readers.Contains(function.Address.Function))
            {
                var start = runner.Time.GetTimestamp();
                return await RunAdmitted(
                    function,
                    request,
                    request.Payload,
                    cascade,
                    deadline,
                    start,
                    ct
                );
            }

            var bodyMax = function.Manifest.Limits.Body;
            var payload = RequestInput.NeededPayloadOf(request, function);
            using var lease = Budget.Open(payload);
            var read = await PayloadReader.ReadAsync(payload, bodyMax, lease, either.Token);
            if (read.Rejection is { } refusal)
            {
                return runner.Listeners.Rejected(function, refusal.WithFunction(function.Address));
            }

            var now = runner.Time.GetTimestamp();
            return await RunAdmitted(function, request, read.Payload, cascade, deadline, now, ct);
        }
        finally
        {
            function.Gate.Exit();
        }
    }

    private ValueTask<InvocationResult> RunAdmitted(
        DeployedFunction function,
        InvocationRequest request,
        Payload payload,
        Cascade? cascade,
        Deadline deadline,
        long now,
        CancellationToken ct
    )
    {
        if (payload.Bytes.Length > function.Manifest.Limits.Body)
        {
            var tooLarge = PayloadReader
                .TooLarge(payload.Bytes.Length, function.Manifest.Limits.Body)
                .WithFunction(function.Address);
            return new ValueTask<InvocationResult>(runner.Listeners.Rejected(function, tooLarge));
        }

        var root = _attempts.Root(function, request, payload, cascade, deadline);
        return request.IdempotencyKey is null
            ? RunRoot(function, root, now, ct)
            : RunIdempotentAsync(
                function,
                IdempotencyRequest.Of(function, request, root.Home, payload),
                root,
                deadline,
                ct
            );
    }

    // A separate method, so that only calls with an idempotency key allocate the closure.
    private ValueTask<InvocationResult> RunIdempotentAsync(
        DeployedFunction function,
        IdempotencyRequest request,
        Invocation root,
        Deadline deadline,
        CancellationToken ct
    ) =>
        _idempotency.RunAsync(
            function,
            request,
            deadline,
            once =>
            {
                root.Idempotency = once;
                return RunRoot(function, root, runner.Time.GetTimestamp(), ct);
            },
            ct
        );

    private ValueTask<InvocationResult> RunRoot(
        DeployedFunction function,
        Invocation root,
        long now,
        CancellationToken ct
    )
    {
        var cancellation = ct.CanBeCanceled ? ct : runner.Stopping;
        var call = new FunctionCall(root, null, null, cancellation);
        if (!function.App.Loaded.Traits.RunsSynchronously)
        {
            return ResultOf(runner.RunAsync(function, call, now));
        }

        return function.Statistics.IsShort && threads.TryEnterInline()
            ? RunInline(function, call, now)
            : RunOnThreadAsync(function, call);
    }

    private ValueTask<InvocationResult> RunInline(
        DeployedFunction function,
        in FunctionCall call,
        long now
    )
    {
        try
        {
            return ResultOf(runner.RunAsync(function, call, now));
        }
        finally
        {
            threads.ExitInline();
        }
    }

    private ValueTask<InvocationResult> RunOnThreadAsync(
        DeployedFunction function,
        in FunctionCall call
    )
    {
        var work = new GuestCall(function, call, runner);
        function.Gate.BeginThreadWait();
        if (threads.TryQueue(work))
        {
            return new ValueTask<InvocationResult>(work.Task);
        }

        function.Gate.EndThreadWait();
        return Reject(
            function,
            InvocationStatus.Overloaded,
            $"No thread is free for '{function.Address}'; try again later."
        );
    }

    private ValueTask<InvocationResult> Reject(
        DeployedFunction function,
        InvocationStatus status,
        string why
    ) => new(runner.Listeners.Rejected(function, InvocationResult.Fail(status, why)));

    private static ValueTask<InvocationResult> ResultOf(ValueTask<FunctionOutcome> running)
    {
        return running.IsCompletedSuccessfully
            ? new ValueTask<InvocationResult>(running.Result.Result)
            : Await(running);

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        static async ValueTask<InvocationResult> Await(ValueTask<FunctionOutcome> running) =>
            (await running).Result;
    }
}
