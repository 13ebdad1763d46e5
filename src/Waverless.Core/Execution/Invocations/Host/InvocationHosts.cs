using System.Diagnostics;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.History;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Runtime.Middleware;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>Creates the host of each run, and on first use the parts that most runs do not need.</summary>
internal sealed class InvocationHosts(
    CommitPipeline commits,
    Contention contention,
    InvocationListeners listeners,
    ThreadWaiter waiter,
    PayloadBudget budget,
    BlobStore blobs,
    JobRuns jobs,
    Lazy<NestedCalls> calls,
    MiddlewarePipeline? middleware,
    Func<TimeSpan, IFunctionThreads>? watchThreads,
    Func<InvocationRun, InvocationHosts, IWorkflowHost> openWorkflows
)
{
    public PayloadBudget Budget => budget;

    public SandboxBudget Memory => contention.Memory;

    public InvocationHost Create(
        DeployedFunction function,
        in FunctionCall call,
        Activity? activity,
        bool isCold
    )
    {
        call.Invocation.HasMiddleware = middleware is not null;
        var run = new InvocationRun(
            commits,
            contention,
            listeners,
            waiter,
            function,
            call,
            activity
        );
        return new InvocationHost(run, this, isCold);
    }

    /// <summary>Runs the function of a host within the node's middleware.</summary>
    public ValueTask<InvocationResult> InvokeAsync(InvocationHost host)
    {
        var run = host.Run;
        if (run.ClosedReason is { } closed)
        {
            return new(InvocationResult.Fail(InvocationStatus.Unavailable, closed));
        }

        // Stored work can lack a tenant. A workflow takes its tenant from its status.
        if (
            run.Function.NeedsTenant()
            && !run.Call.Function.Traits.LoadsContext
            && TenantRule.FindStoredError(
                run.Function.App.Manifest,
                run.Call.PartitionKey,
                run.Call.Event
            )
                is { } error
        )
        {
            return new(
                InvocationResult.Fail(
                    InvocationStatus.PermissionDenied,
                    TenantRule.Describe(run.Function, error)
                )
            );
        }

        return run.Function.App.Manifest.Confinement is null
            ? EnterAsync(host, run.Attempt.Cancellation)
            : EnterConfinedAsync(host);
    }

    public InvocationBlobs OpenBlobs(InvocationRun run) => new(run, blobs);

    public IWorkflowHost OpenWorkflows(InvocationRun run) => openWorkflows(run, this);

    /// <summary>Returns the tracker of a function's threads. Null if the node uses no thread pool.</summary>
    public IFunctionThreads? ThreadsOf(DeployedFunction function) =>
        function.EnsureThreads(watchThreads);

    public void ReportProgress(InvocationRun run, double value, string? text) =>
        run.Job.ReportProgress(jobs, value, text);

    /// <summary>Calls another function. The calls of an atomic function are recorded.</summary>
    public ValueTask<InvocationResult> CallAsync(
        InvocationRun run,
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        string? partitionKey,
        CancellationToken ct
    )
    {
        run.ThrowIfDeleted();
        if (!run.IsAtomic || run.IsNested)
        {
            return calls.Value.CallAsync(
                Caller.Of(run.Call) with
                {
                    PartitionKey = partitionKey,
                },
                function,
                payload,
                idempotencyKey,
                run.Outgoing(),
                null,
                ct
            );
        }

        if (run.Call.Batch?.TryBeginCall(run.Behaviors.StrictBatches) == false)
        {
            throw run.EnsureTransaction().MarkConflicted();
        }

        run.Calls ??= new CallLog(run.Call);
        var recorder = new CallRecorder(calls.Value, commits, budget, run.Call, run.Calls);
        return recorder.CallAsync(
            function,
            payload,
            idempotencyKey,
            partitionKey,
            run.Outgoing(),
            run,
            ct
        );
    }

    private ValueTask<InvocationResult> EnterAsync(InvocationHost host, CancellationToken ct) =>
        host.Run is { Call.Batch: not null, Function.App.Loaded: ManagedApp app }
            ? EnterBatchAsync(host, app, ct)
            : EnterOnceAsync(host, ct);

    private ValueTask<InvocationResult> EnterBatchAsync(
        InvocationHost host,
        ManagedApp app,
        CancellationToken ct
    ) =>
        new ManagedBatch(host.Run, host, () => EnterOnceAsync(host, ct)).RunAsync(
            app.FunctionOf(host.Run.Call)
        );

    private ValueTask<InvocationResult> EnterOnceAsync(InvocationHost host, CancellationToken ct) =>
        middleware is null
            ? host.Run.Function.App.Loaded.InvokeAsync(host.Run.Call, host, ct)
            : middleware.InvokeAsync(host.Run.Function, host.Run.Call, host, ct);

    private async ValueTask<InvocationResult> EnterConfinedAsync(InvocationHost host)
    {
        var run = host.Run;
        if (
            run.Function.App.Manifest.Confinement!.Owner is { } owner
            && (RecordedCaller.CompartmentOf(run.Function, run.Call) ?? owner) != owner
        )
        {
            return InvocationResult.Fail(
                InvocationStatus.PermissionDenied,
                $"App '{run.Call.Address.App}' belongs to another tenant. Call an app of your own tenant."
            ) with
            {
                IsDenied = true,
            };
        }

        var ct = run.AllowEviction();
        try
        {
            var result = await EnterAsync(host, ct);
            if (result.IsCompleted || !IsEvicted())
            {
                return result;
            }
        }
        catch (OperationCanceledException) when (IsEvicted())
        {
            // Middleware has observed the token.
        }

        return InvocationResult.Fail(
            InvocationStatus.Overloaded,
            HeldMemory.Refusal(run.Call.Address.App).Message
        );

        bool IsEvicted() =>
            ct.IsCancellationRequested && !run.Attempt.Cancellation.IsCancellationRequested;
    }
}
