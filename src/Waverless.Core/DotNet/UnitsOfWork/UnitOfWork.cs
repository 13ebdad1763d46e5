using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime;

/// <summary>Runs a delegate as a call on this node, or in the transaction of the calling run.</summary>
/// <param name="node">Returns the parts of the node, which may not exist before the first run.</param>
/// <param name="apps">The apps that the host declares in code.</param>
/// <param name="scope">The scope that has provided this instance. Null for the root.</param>
internal sealed class UnitOfWork(
    Func<(IFunctionInvoker, CommitPipeline)> node,
    string[] apps,
    IServiceProvider? scope
) : IWaverlessUnitOfWork
{
    // The service can outlive its scope, which then resolves nothing.
    private readonly HostTransactions? _contexts = scope?.GetService<HostTransactions>();
    private string? _app;
    private string? _key;
    private TimeSpan _timeout = FunctionLimits.TimeoutDefault;

    public IWaverlessUnitOfWork InApp(string app)
    {
        ArgumentException.ThrowIfNullOrEmpty(app);
        return With(copy => copy._app = app);
    }

    public IWaverlessUnitOfWork InPartition(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return With(copy => copy._key = key);
    }

    public IWaverlessUnitOfWork WithTimeout(TimeSpan timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, FunctionLimits.TimeoutMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout, FunctionLimits.TimeoutMax);
        return With(copy => copy._timeout = timeout);
    }

    public async Task<TResult> RunAsync<TResult>(
        Func<IServiceProvider, CancellationToken, Task<TResult>> work,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(work);
        ct.ThrowIfCancellationRequested();
        var (invoker, commits) = node();

        var outer = (InvocationResources.Running?.Host as InvocationHost)?.Run;
        outer = outer?.Commits == commits ? outer : null;
        if (outer is { IsAtomic: true })
        {
            return await JoinAsync(outer.Call, work, ct);
        }

        var value = default(TResult)!;
        var address = new FunctionAddress(
            _app ?? outer?.Call.Address.App ?? OnlyApp(),
            UnitFunctions.Name
        );
        var call = new UnitCall(
            address,
            new(_contexts),
            async (services, token) => value = await work(services, token)
        );
        var request = new InvocationRequest(address)
        {
            Code = call,
            PartitionKey = _key,
            Timeout = _timeout,
            User = AmbientContext.Current?.Sender?.User?.Invoke() ?? JoinedService.Current?.User,

            // Without the user, whose claim must not replace the tenant that the caller has selected.
            Context = commits.Contexts.Apply(new(address) { PartitionKey = _key }, scope).Context,
        };
        call.EnsureCommitted(await invoker.InvokeAsync(request, ct), ct);
        return value;
    }

    private async Task<TResult> JoinAsync<TResult>(
        Invocation call,
        Func<IServiceProvider, CancellationToken, Task<TResult>> work,
        CancellationToken ct
    )
    {
        var context =
            JoinedService.Current
            ?? throw new InvalidOperationException(
                $"'{call.Address}' has no open transaction that a unit of work could join. In a workflow, "
                    + "run the unit in a step. Await tasks, or start them in ExecutionContext.SuppressFlow()."
            );
        if (
            (_app is not null && _app != call.Address.App)
            || ((InvocationHost)context.Host).Run.SelectedTenant is not null
            || (_key is not null && call.App!.Manifest.EncodeKey(_key) != call.PartitionKey)
        )
        {
            throw new InvalidOperationException(
                $"A unit of work cannot join the transaction of '{call.Address}', which has another app, "
                    + "tenant or partition key. Send a message to a function for that data."
            );
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            ct,
            context.CancellationToken
        );
        try
        {
            var result = await work(context.Services, either.Token);
            ct.ThrowIfCancellationRequested();
            return result;
        }
        catch (Exception failure) when (!context.Gate.IsClosed)
        {
            // The other events of a batch must not fail with this one.
            call.Batch?.TrySplit();
            ((InvocationHost)context.Host).Run.Attach(new FailedUnit(call, failure));
            throw;
        }
    }

    private string OnlyApp() =>
        apps switch
        {
            [var only] => only,
            [] => throw new InvalidOperationException(
                "A unit of work runs in an app of .NET functions, but the host has none. Add a function."
            ),
            _ => throw new InvalidOperationException(
                $"The unit of work names no app, and the host has {apps.Length} apps. Call "
                    + $"InApp(\"{apps[0]}\") with the app whose keys and timers the code changes."
            ),
        };

    private UnitOfWork With(Action<UnitOfWork> change)
    {
        var copy = (UnitOfWork)MemberwiseClone();
        change(copy);
        return copy;
    }
}
