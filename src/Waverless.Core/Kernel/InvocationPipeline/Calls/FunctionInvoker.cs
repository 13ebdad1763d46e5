using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>Calls functions for host code and HTTP requests, on this node or on another one.</summary>
/// <param name="finder">Finds the functions.</param>
/// <param name="admission">Runs calls on this node.</param>
/// <param name="ready">Delays calls until the node is ready.</param>
/// <param name="router">Decides on which node a call runs. Null if all calls run on this node.</param>
internal sealed class FunctionInvoker(
    FunctionFinder finder,
    CallAdmission admission,
    NodeReadiness ready,
    ICallRouter? router
) : WorkSender, INodeInvoker
{
    /// <summary>Maximum number of times that a call is redirected because its partition moved.</summary>
    private const int RedirectsMax = 3;

    /// <summary>Counts the calls by host code. Null if they are not counted.</summary>
    public NodeActivity? Activity { get; init; }

    /// <summary>Measures how long a call has waited. It is the clock of <see cref="LayoutGate"/>.</summary>
    public required TimeProvider Time { get; init; }

    public required ContextRule Contexts { get; init; }

    /// <summary>Answers all calls of a node that must run no functions. Null for other nodes.</summary>
    public Func<InvocationRequest, InvocationResult>? AnswerCall { get; init; }

    public CatalogSnapshot Catalog => finder.Catalog;

    public DataUse Use => ready.Use;

    public ValueTask<InvocationResult> InvokeAsync(
        InvocationRequest request,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        ArgumentNullException.ThrowIfNull(request);
        foreach (var check in Catalog.Plugins.Of<ICallerCheck>())
        {
            check.DemandCall();
        }

        request = Contexts.Apply(request, Scope);
        if (AnswerCall is { } answer)
        {
            return new(answer(request));
        }

        return request.HttpMethod is null ? TypeAsync(request, ct) : EnterAsync(request, ct);
    }

    private async ValueTask<InvocationResult> TypeAsync(
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var result = await EnterAsync(request, ct);
        return ITypedApp.ForReadJson(Catalog, request.Function, result);
    }

    private ValueTask<InvocationResult> EnterAsync(
        InvocationRequest request,
        CancellationToken ct
    ) =>
        AmbientContext.Current?.Sender?.Isolation is { } isolation && request.Code is null
            ? IsolateAsync(isolation, request, ct)
            : BeginAsync(request, ct);

    // An asynchronous method restores the execution context of its caller.
    private async ValueTask<InvocationResult> IsolateAsync(
        ExecutionContext isolation,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var span = System.Diagnostics.Activity.Current;
        ExecutionContext.Restore(isolation);
        System.Diagnostics.Activity.Current = span;
        return await BeginAsync(request, ct);
    }

    private ValueTask<InvocationResult> BeginAsync(InvocationRequest request, CancellationToken ct)
    {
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
        if (!ready.IsReady || EarlyRead.Pending is not null)
        {
            return InvokeWhenReadyAsync(request, ct);
        }

        var function = request.Target;
        if (
            !finder.TryEnter(function)
            && finder.Enter(request.Function, null, isNested: false, out function, request.Code)
                is { } refused
        )
        {
            return new ValueTask<InvocationResult>(refused);
        }

        return Dispatch(function!, request, ct);
    }

    private ValueTask<InvocationResult> Dispatch(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        if (function.Manifest.Split is not null)
        {
            // A long upload must not keep its version loaded.
            FunctionFinder.Leave(function, hasSlot: false);
            Use.Mark();
            return function.Plan.Find<IUploadReceiver>()!.ReceiveAsync(request, ct);
        }

        return function.App.Declared.IsKeyed
            ? RunKeyedAsync(function, request, ct)
            : RunAsync(function, request, ct);
    }

    /// <summary>Finds the partition key of a call, and then runs the call.</summary>
    private ValueTask<InvocationResult> RunKeyedAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    ) =>
        CallKey.Of(function, request) switch
        {
            { NeedsPayload: true } => ReadAndRunAsync(function, request, ct),
            { Rejection: { } rejection } => new(Reject(function, rejection)),
            { Key: var key } => RunAsync(
                function,
                key == request.PartitionKey ? request : request.With(key, request.Payload),
                ct
            ),
        };

    private async ValueTask<InvocationResult> ReadAndRunAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        using var lease = admission.Budget.Open();
        PayloadReader.Outcome read;
        try
        {
            read = await admission.ReceiveAsync(function, request, lease, ct);
        }
        catch
        {
            FunctionFinder.Leave(function, hasSlot: false);
            throw;
        }

        return read.Rejection is { } rejection
            ? Reject(function, rejection)
            : await RunKeyedAsync(function, request.With(request.PartitionKey, read.Payload), ct);
    }

    private InvocationResult Reject(DeployedFunction function, in InvocationResult rejection)
    {
        FunctionFinder.Leave(function, hasSlot: false);
        return admission.Reject(function, rejection);
    }

    private ValueTask<InvocationResult> RunAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        if (!function.IsStateless)
        {
            Use.Mark();
        }

        if (
            function.App.LayoutGate.IsChanging
            && (!function.IsStateless || request.ReceiptKey is not null)
        )
        {
            return RunDuringChangeAsync(function, request, ct);
        }

        // Whether a .NET function uses a database transaction is known only when the function runs.
        return
            router is not null
            && function.App.Traits.Kind == InstanceKind.Managed
            && request.Payload.Reader is null
            ? RunWithRedirectsAsync(function, request, ct)
            : PlaceAsync(function, request, ct);
    }

    private async ValueTask<InvocationResult> InvokeWhenReadyAsync(
        InvocationRequest request,
        CancellationToken ct
    )
    {
        try
        {
            await ready.EnsureOpen().OrCancelledAsync(ct);
            if (EarlyRead.Pending is { } early && await early.WaitAsync(ct) is { } loss)
            {
                return InvocationResult.Fail(InvocationStatus.Unavailable, loss);
            }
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
    /// Runs a function that may use a database transaction. If the function's partition moves during the
    /// call, the call is retried on the new owner.
    /// </summary>
    private async ValueTask<InvocationResult> RunWithRedirectsAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var since = Time.GetTimestamp();
        var result = await PlaceAsync(function, request, ct);
        for (var moves = 0; result.HasMoved && moves < RedirectsMax; moves++)
        {
            // Enter as a nested call, so that the call is forwarded even while this node is stopping.
            if (
                finder.Enter(request.Function, null, isNested: true, out var found, request.Code)
                is not null
            )
            {
                return result;
            }

            // While nodes disagree about the owner, the call can stay on a node that does not own its data.
            var rest = request.After(Time.GetElapsedTime(since));
            result = await PlaceAsync(
                found!,
                moves < RedirectsMax - 1 ? rest : rest.AsLastAttempt(),
                ct
            );
        }

        return result;
    }

    /// <summary>
    /// Runs a call while its app is repartitioned. The call waits while the app is paused, and runs again if
    /// the layout has changed before its commit.
    /// </summary>
    private async ValueTask<InvocationResult> RunDuringChangeAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var gate = function.App.LayoutGate;
        var since = Time.GetTimestamp();
        for (var found = function; ; )
        {
            var rest = request.After(Time.GetElapsedTime(since));
            if (gate.IsOpen)
            {
                var result = await PlaceAsync(found!, rest, ct);
                if (
                    !result.HasMoved
                    || request.Payload.Reader is not null
                    || !await gate.TryDelayAsync(since)
                )
                {
                    return result;
                }
            }
            else
            {
                // The version is released, so that the node can stop or deploy during the wait.
                found!.App.Leave();
                if (await CallRejection.WhilePausedAsync(function, rest.Timeout, ct) is { } paused)
                {
                    return paused;
                }
            }

            if (
                finder.Enter(request.Function, null, isNested: false, out found, request.Code) is
                { } refused
            )
            {
                return refused;
            }
        }
    }

    /// <summary>Releases a version that is being drained, and runs the call after the drain.</summary>
    private async ValueTask<InvocationResult> RunAfterDrainAsync(
        LayoutGate gate,
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var since = Time.GetTimestamp();
        function.App.Leave();
        if (await CallRejection.WhileClosedAsync(gate, function, request.Timeout, ct) is { } late)
        {
            return late;
        }

        return finder.Enter(request.Function, null, isNested: false, out var found, request.Code)
            ?? await Dispatch(found!, request.After(Time.GetElapsedTime(since)), ct);
    }

    /// <summary>Runs a call, and then releases its app version and its concurrency slot.</summary>
    private ValueTask<InvocationResult> PlaceAsync(
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        if (function.App.Hold?.GateFor(request.Hops > 0 || request.Sender is not null) is { } gate)
        {
            return RunAfterDrainAsync(gate, function, request, ct);
        }

        var hasSlot = false;
        var isPending = false;
        try
        {
            var running = Start(function, request, ref hasSlot, ct);
            isPending = !running.IsCompleted;
            return isPending ? ReleaseLaterAsync(running, function, hasSlot) : running;
        }
        finally
        {
            if (!isPending)
            {
                FunctionFinder.Leave(function, hasSlot);
            }
        }
    }

    private static async ValueTask<InvocationResult> ReleaseLaterAsync(
        ValueTask<InvocationResult> running,
        DeployedFunction function,
        bool hasSlot
    )
    {
        try
        {
            return await running;
        }
        finally
        {
            FunctionFinder.Leave(function, hasSlot);
        }
    }

    private ValueTask<InvocationResult> Start(
        DeployedFunction function,
        InvocationRequest request,
        ref bool hasSlot,
        CancellationToken ct
    )
    {
        if (router?.PlaceOf(function, CallRoute.Of(request)) is { IsLocal: false } place)
        {
            return ForwardAsync(place, function, request, ct);
        }

        if (!admission.Accepts(function, ct, out var rejection))
        {
            return new(rejection);
        }

        hasSlot =
            request.Payload.Reader is null
            && !request.WaitForCascade
            && request.Sender is null
            && function.Gate.TryEnter();
        return hasSlot
            ? admission.RunNowAsync(function, request, ct)
            : admission.RunLaterAsync(function, request, ct);
    }

    /// <summary>
    /// Runs a call on another node, or on this node if the router does not forward the call.
    /// </summary>
    private async ValueTask<InvocationResult> ForwardAsync(
        CallPlace place,
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var since = Time.GetTimestamp();
        var forwarded = await router!.ForwardAsync(place, function, null, request, ct);
        return forwarded.Result
            ?? forwarded.Resolve(
                admission.Accepts(function, ct, out var rejection)
                    ? await admission.RunLaterAsync(
                        function,
                        request.After(Time.GetElapsedTime(since)),
                        ct
                    )
                    : rejection
            );
    }
}
