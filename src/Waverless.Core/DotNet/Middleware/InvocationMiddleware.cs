using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime.Managed;
using Waverless.Sql;
using Waverless.Tenancy;

namespace Waverless.Runtime.Middleware;

/// <summary>The middleware around one run of a function.</summary>
/// <remarks>
/// For every runtime, a <see cref="ManagedApp"/> runs the middleware like a .NET function, and so provides
/// its deadline, services and SQL transaction.
/// </remarks>
internal sealed class InvocationMiddleware(
    MiddlewarePipeline pipeline,
    DeployedFunction function,
    Invocation call,
    INodeHost host,
    CancellationToken ct
) : MiddlewareRun(pipeline, call), IOutcomeFilter
{
    private FunctionContext? _context;
    private Func<ValueTask<InvocationResult>>? _runtime;
    private bool _hasRunCode;

    /// <summary>Null unless the function is a .NET function.</summary>
    public DeferredCall? Deferred { get; private set; }

    public IRunFilter? Filter { get; set; }

    /// <summary>Whether the function belongs to another runtime than that of .NET functions.</summary>
    public bool IsForeign => _runtime is not null;

    /// <summary>
    /// Whether the middleware must move to the thread pool. A guest thread that blocks for a connection
    /// keeps its processor permit, which the connection's holder needs. Null for an asynchronous runtime.
    /// </summary>
    public bool? LeavesGuestThread => IsSynchronous ? MayUseSql : null;

    /// <summary>Code of the runtime that still uses the services. Null if there is none.</summary>
    public Task? Abandoned { get; set; }

    /// <summary>Response for the caller after the rollback. Null to respond with the failure.</summary>
    public InvocationResult? Replacement { get; private set; }

    /// <summary>The result that the run would have had without <see cref="Replacement"/>.</summary>
    public InvocationResult Replaced { get; private set; }

    public override IServiceProvider Services => Owner.Services;

    public override CancellationToken CancellationToken => Owner.CancellationToken;

    protected override FunctionContext Owner => _context!;

    private bool IsSynchronous => function.App.Traits.RunsSynchronously;

    private bool IsAtomic => function.Commit == CommitMode.Atomic;

    private bool MayUseSql => Pipeline.Environment.HasTransactions && IsAtomic;

    /// <summary>Runs the middleware around a function of another runtime.</summary>
    public ValueTask<InvocationResult> SurroundAsync(Func<ValueTask<InvocationResult>> runtime)
    {
        var guest = IsSynchronous ? new GuestHandoff(runtime, MayUseSql) : null;
        _runtime = guest is null ? runtime : guest.RequestAsync;
        var running = Pipeline.RunnerOf(function.App).InvokeAsync(Call, host, ct);
        return guest is null ? running : guest.ServeAsync(running.AsTask(), host);
    }

    /// <summary>Runs the middleware in place of a function's handler.</summary>
    /// <param name="context">Context of the run.</param>
    /// <param name="managed">The .NET function. Null for another runtime.</param>
    public async ValueTask<InvocationResult> RunAsync(
        FunctionContext context,
        ManagedFunction? managed
    )
    {
        _context = context;
        Deferred = managed is null ? null : new(managed, context);
        var result = await RunPipelineAsync(
            new(this)
            {
                Function = context,
                Method = managed?.Method,
                Attempt = Call.Attempt,
                IsAtomic = IsAtomic,
            }
        );
        if (result.IsCompleted && !_hasRunCode && IsAtomic && Call.Batch is { Only: null } batch)
        {
            // The middleware may have responded because of the first event.
            batch.TrySplit();
        }

        return
            result.IsCompleted && Abandoned is not null && context.Resources.Transaction is not null
            ? InvocationResult.Fail(
                InvocationStatus.Failed,
                $"'{Call.Address}' returned while its database transaction was in use."
            )
            : result;
    }

    public async ValueTask<FunctionOutcome> FilterAsync(
        InvocationRun run,
        InvocationStatus returned,
        ValueTask<FunctionOutcome> settling
    )
    {
        var outcome = await settling;
        if (!outcome.IsConflict)
        {
            // A callback can wait for another commit in the partition.
            run.ReleaseRevocable();
        }

        var isCommitted =
            outcome is { Result.IsCompleted: true, IsDuplicate: false, IsRolledBack: false }
            && !run.Call.IsDryRun;
        if (run.Commits.Contexts.Tenants is not null)
        {
            AmbientContext.Enter(run.Call.Inherited);
        }

        await ReportAsync(new RunOutcome(outcome.Result.Status, isCommitted));
        return
            Replacement is { } response
            && outcome is { IsConflict: false, Result.HasMoved: false }
            && outcome.Result.Status == returned
            ? outcome with
            {
                Result = response,
                IsReplaced = true,
            }
            : outcome;
    }

    public override ValueTask<IList<object?>> GetArgumentsAsync() =>
        Deferred?.GetArgumentsAsync() ?? base.GetArgumentsAsync();

    /// <summary>Gives other host code of the run, such as a script's grants, the same services.</summary>
    public void ShareScope(FunctionContext other) =>
        other.Resources.Borrow(Owner.Resources.GetScope(Owner));

    /// <summary>Handles the deadline or a cancellation. Returns whether the middleware has ended.</summary>
    public async ValueTask<bool> InterruptAsync(Task running)
    {
        if (Close() is not { } code || !IsForeign)
        {
            return false;
        }

        // Another runtime ends its invocation itself, and uses the host until then.
        await code.Task;
        return await Pipeline.Environment.Overdue.TryWaitForEndAsync(running);
    }

    protected override async ValueTask<InvocationResult> RunCodeAsync()
    {
        // The connection that was opened in advance is gone if middleware has awaited something.
        var usesSql = Pipeline.Environment.HasTransactions && host.UsesTransaction;
        if (usesSql && !host.ConnectsLate && !IsForeign && Owner.Resources.Transaction is null)
        {
            await Owner.Resources.ConnectAsync(Owner);
        }

        try
        {
            _hasRunCode = true;
            var running = Filter?.RunAsync(host) ?? Deferred?.InvokeAsync() ?? RunForeignAsync();
            if (usesSql)
            {
                function.ConnectsLate = !Owner.Resources.KeepConnectionIfUsed();
            }

            return await InvocationOutcome.CompleteAsync(Owner, await running);
        }
        finally
        {
            if (!Owner.Gate.IsClosed)
            {
                Call.Batch?.EndEvents();
            }
        }
    }

    protected override InvocationResult RollBack(InvocationResult success, Failure failure)
    {
        // An event would be lost, and a response that has begun would look complete.
        // Host code would take the response for a commit.
        if (
            Call.IsEventTriggered
            || Call.IsDirect
            || !Call.CanRunAgain
            || Call.Function.Traits.IsHostCode
        )
        {
            return base.RollBack(success, failure);
        }

        var thrown = failure.Thrown?.SourceException;
        Replaced = thrown is null
            ? failure.Result.WithFunction(Call.Address)
            : InvocationOutcome.OfException(
                Pipeline.Environment,
                Owner,
                thrown,
                ct,
                isHandled: true
            );
        Replacement = success;
        return thrown switch
        {
            null => failure.Result,
            InvocationRefusedException refused => InvocationResult.Fail(
                refused.Status,
                refused.Message,
                refused.Code
            ),

            // FailureOf marks a conflict of the SQL transaction, after which the function runs again.
            _ => InvocationResult.Fail(
                Owner.Resources.FailureOf(thrown)?.Status ?? InvocationStatus.Failed,
                thrown.Message
            ),
        };
    }

    private async ValueTask<InvocationResult> RunForeignAsync()
    {
        // The runtime schedules its own work.
        WatchedRun.Detach();
        return await _runtime!();
    }
}
