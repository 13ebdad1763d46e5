using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime.Middleware;

/// <summary>An app that calls the run's middleware itself when its code is ready.</summary>
internal interface IMiddlewareApp : ILoadedApp;

/// <summary>A middleware that the host has added.</summary>
internal sealed record MiddlewareRegistration(
    Func<MiddlewareContext, MiddlewareNext, ValueTask<InvocationResult>> Invoke
);

/// <summary>The middleware of a host. Not a service if the host has none. Thread-safe.</summary>
internal sealed class MiddlewarePipeline(
    MiddlewareRegistration[] middleware,
    ManagedEnvironment environment
) : IRunInterceptor
{
    private readonly MiddlewareNext[] _next = [.. middleware.Select((_, at) => NextOf(at))];
    private readonly Lazy<ConditionalWeakTable<DeployedApp, ManagedApp>> _runners = new(() => []);

    public int Count => middleware.Length;

    public ManagedEnvironment Environment => environment;

    public ValueTask<InvocationResult> RunAt(int position, MiddlewareContext context) =>
        middleware[position].Invoke(context, _next[position]);

    /// <summary>Runs a function inside the middleware.</summary>
    public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        var (host, function, call) = (rest.Host, rest.Run.Function, rest.Run.Call);
        if (IsTurn(call))
        {
            return rest.InvokeAsync(ct);
        }

        var run = host.Middleware = new(this, function, call, host, ct);
        return function.App.Loaded is IMiddlewareApp
            ? rest.InvokeAsync(ct)
            : run.SurroundAsync(() => rest.InvokeAsync(ct));
    }

    /// <summary>Adds endpoint filters to a run, also in a host without middleware.</summary>
    public static void AddFilter(
        IRunFilter filter,
        ManagedEnvironment environment,
        Invocation call,
        INodeHost host,
        CancellationToken ct
    )
    {
        // A request is forwarded only if its filters have already run on the node that received it.
        if (!IsTurn(call) && call.Request is not { Trigger: TriggerKind.Http, Hops: > 0 })
        {
            var function = call.App!.Functions[call.Address.Function];
            var run = host.Middleware ??= new(new([], environment), function, call, host, ct);
            (run.Filter, call.HasMiddleware) = (filter, true);
        }
    }

    /// <summary>Returns the object that runs middleware for an app of another runtime.</summary>
    public ManagedApp RunnerOf(DeployedApp app) =>
        _runners.Value.GetOrAdd(app, static (_, shared) => new(shared, []), environment);

    // A turn replays the workflow's code. Its steps pass through the middleware.
    private static bool IsTurn(Invocation call) =>
        call.Function.IsWorkflow
        && call.Event is { Kind: EventKind.Message } message
        && EventHeaders.Has(message.Key.Span, EventTraits.Addressed);

    private static MiddlewareNext NextOf(int position) =>
        context => context.Run.ContinueAsync(context, position + 1);
}
