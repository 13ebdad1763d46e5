using System.Text.Json;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Runtime.Middleware;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Operations;
using Waverless.Serialization;
using Waverless.Sql;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Grants;

/// <summary>Runs the grants of one call, with the service scope and transaction of a .NET function.</summary>
/// <remarks>Grants run on the thread pool, so that the invocation can end while a grant blocks.</remarks>
internal sealed class GrantCalls(OperationContext context)
{
    /// <summary>Number of exceptions that one call logs.</summary>
    internal const int LoggedMax = 10;

    private readonly List<Task> _running = [];
    private FunctionContext? _function;
    private bool _hasScope;
    private int _failures;

    private Invocation Call => context.Call;

    private ManagedEnvironment Environment => context.App.Catalog.Functions;

    /// <summary>Middleware that owns the services. Null in a batch, whose events have their own.</summary>
    private InvocationMiddleware? ScopeOwner => Call.IsBatch ? null : _function?.Middleware;

    private ScriptCaller Caller =>
        field ??= new(Call.Address.App, Call.Address.Function)
        {
            EventId = context.Event?.Id.ToString(),
            IsDryRun = Call.IsDryRun,
        };

    public async Task<ScriptReply> StartAsync(Operation operation)
    {
        var name = new OperationOptions(operation.Json, "name").Text("name");
        var grant =
            context.App.Grants.Find(name)
            ?? throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"The host has not granted '{name}' to the app '{Call.Address.App}'."
            );
        if (Volatile.Read(ref context.App.Abandoned) >= OperationLimits.AbandonedMax)
        {
            throw new FatalOperationException(
                InvocationStatus.Overloaded,
                $"{OperationLimits.AbandonedMax} grants of the app '{Call.Address.App}' are still running "
                    + "after their invocations. Grants must observe their CancellationToken."
            );
        }

        await context.ConfirmAsync();
        var function = _function ??= new(Environment, Call, context.Host, context.Ending);
        ScopeOwner?.ShareScope(function);
        var threads = (context.Host as INodeHost)?.Threads;
        var starting = Task.Factory.StartNew(
            () => RunAsync(grant, operation, function, threads),
            context.Ending,
            TaskCreationOptions.DenyChildAttach,
            TaskScheduler.Default
        );
        var running = starting.Unwrap();
        _running.RemoveAll(static task => task.IsCompleted);
        _running.Add(running);
        if (grant.IsScoped)
        {
            return await running.WaitAsync(context.Ending);
        }

        await ((Task)starting).WaitAsync(context.Ending);
        operation.Remainder = running.WaitAsync(context.Ending);
        return default;
    }

    /// <summary>Passes the transaction to the node, or releases the services after the last grant.</summary>
    public async ValueTask EndAsync()
    {
        if (_function is not { } function)
        {
            return;
        }

        await function.Gate.CloseAsync(context.Ending.IsCancellationRequested);
        if (_running.Exists(static task => !task.IsCompleted))
        {
            var abandoned = AbandonAsync();
            Call.Permit?.Abandoned = abandoned;
            ScopeOwner?.Abandoned = abandoned;
        }
        else if (
            !Call.IsBatch
            && ScopeOwner is null
            && function.Resources.Transaction is { } transaction
            && context.Host is INodeHost node
        )
        {
            node.Join(transaction, ReleaseAsync);
        }
        else
        {
            await ReleaseAsync();
        }
    }

    private async Task<ScriptReply> RunAsync(
        BoundGrant grant,
        Operation operation,
        FunctionContext function,
        IFunctionThreads? threads
    )
    {
        using var held = HeldLimits.Enter(Call.Function.LimitedBy);

        // Lets the pool replace a thread that the grant blocks.
        var watched = threads?.CreateRun(context.Ending);
        try
        {
            function.Resources.EnterContext(function);
            watched?.Begin();
            var invoking = InvokeAsync(grant, operation, function);
            watched?.Suspend();
            return await invoking;
        }
        catch (Exception failure)
            when (failure is not (PlatformException or FatalOperationException))
        {
            throw Translate(grant, function, failure);
        }
        finally
        {
            watched?.End();
            AmbientContext.End();
        }
    }

    private async Task<ScriptReply> InvokeAsync(
        BoundGrant grant,
        Operation operation,
        FunctionContext function
    )
    {
        if (
            grant.IsScoped
            && !Interlocked.Exchange(ref _hasScope, true)
            && Environment.HasTransactions
            && !(Call.IsBatch && Call.HasMiddleware)
            && context.Host is INodeHost { UsesTransaction: true }
            && function.Resources.Transaction is null
        )
        {
            await function.Resources.ConnectAsync(function);
        }

        var secrets = new GrantSecrets(context);
        var arguments = GrantArguments.Read(grant, operation.Body, function, secrets);
        foreach (var (position, get) in grant.Injected)
        {
            arguments[position] = get(function, Caller);
        }

        object? value;
        try
        {
            value = await grant.Unwrap(
                grant.Invoker.Invoke(grant.Registration.Function, arguments.AsSpan())
            );
        }
        catch (GrantException) when (grant.IsScoped && !function.Gate.IsClosed)
        {
            // The script can catch this error and commit, so a rollback must end the run here.
            await function.Resources.SaveAsync(isError: true);
            throw;
        }

        if (grant.IsScoped && !function.Gate.IsClosed)
        {
            await function.Resources.SaveAsync();
        }

        await using var body = new ReplyBuffer(context, operation);
        if (grant.Result is { } result)
        {
            await JsonSerializer.SerializeAsync(body, value, result.Contract, context.Ending);
            secrets.AddResult(grant.Name, value, result.Contract, body.Written.Span);
        }

        return Call.IsBatch && function.Resources.Transaction is not null
            ? throw new FatalOperationException(
                InvocationStatus.PermissionDenied,
                $"The grant '{grant.Name}' uses the database transaction, which a script with 'batch' "
                    + "cannot commit. Remove 'batch'."
            )
            : Replies.Null with
            {
                Body =
                    grant.Result is { } typed && Call.App?.Traits.Script is { IsTyped: true }
                        ? ScriptValues.ToScript(body.Written, value, typed.Contract)
                        : body.Written,
            };
    }

    /// <summary>Logs an exception of the host, and returns one whose message the script may see.</summary>
    private Exception Translate(BoundGrant grant, FunctionContext function, Exception failure)
    {
        if (
            failure is GrantException or InvocationRefusedException { EndsSandbox: true }
            || (
                failure
                    is OperationCanceledException
                        or InvocationRefusedException
                        or ObjectDisposedException
                && (
                    context.Ending.IsCancellationRequested
                    || Call.Deadline.Remaining(Environment.Time) == TimeSpan.Zero
                )
            )
        )
        {
            return failure;
        }

        if (Throttle.Of(failure, Environment.Time) is { } later)
        {
            return new FatalOperationException(
                InvocationStatus.Throttled,
                $"The grant '{grant.Name}' has asked for a later retry."
            )
            {
                Throttle = later,
            };
        }

        var status =
            failure
                is InvocationRefusedException
                {
                    Status: InvocationStatus.Conflict
                        or InvocationStatus.Diverged
                        or InvocationStatus.LockLost
                        or InvocationStatus.NodeLost
                        or InvocationStatus.StorageFailed
                        or InvocationStatus.Unavailable
                } refused
                ? refused.Status
            : grant.IsScoped ? function.Resources.FailureOf(failure)?.Status
            : null;
        if (status == InvocationStatus.Conflict)
        {
            return new FatalOperationException(
                InvocationStatus.Conflict,
                $"The grant '{grant.Name}' had a conflict with another transaction."
            );
        }

        if (Interlocked.Increment(ref _failures) <= LoggedMax)
        {
            Log.GrantFailed(
                Environment.Log,
                function.MaskSecrets(failure),
                grant.Name,
                Call.Address,
                Call.Id
            );
        }

        // A script that caught the error would commit the writes that the grant has made so far.
        var mayHaveWritten =
            grant.TakesContext
            || (grant.IsScoped && function.Resources.Transaction is not null)
            || function.Resources.NeedsSave
            || function.Resources.IsJoined;
        var message =
            $"The grant '{grant.Name}' failed. See invocation {Call.Id} in the host's log.";
        return status is not null || mayHaveWritten
            ? new FatalOperationException(status ?? InvocationStatus.Failed, message)
            : new GrantException(message);
    }

    private async Task AbandonAsync()
    {
        Interlocked.Add(ref context.App.Abandoned, _running.Count);
        await foreach (var ended in Task.WhenEach(_running))
        {
            await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref context.App.Abandoned);
        }

        await ReleaseAsync();
    }

    private async ValueTask ReleaseAsync()
    {
        try
        {
            await _function!.Resources.ReleaseAsync();
        }
        catch (Exception failure)
        {
            Environment.Log.ReleaseFailed(failure, Call.Address, Call.Id);
        }
    }
}
