using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime.Middleware;

/// <summary>An app that calls <see cref="INodeHost.Middleware"/> itself when its code is ready.</summary>
internal interface IMiddlewareApp : ILoadedApp;

/// <summary>A middleware that the host has added.</summary>
internal sealed record MiddlewareRegistration(
    Func<MiddlewareContext, MiddlewareNext, ValueTask<InvocationResult>> Invoke
);

/// <summary>The middleware of a host. Not a service if the host has none. Thread-safe.</summary>
internal sealed class MiddlewarePipeline(
    MiddlewareRegistration[] middleware,
    ManagedEnvironment environment
)
{
    private readonly MiddlewareNext[] _next = [.. middleware.Select((_, at) => NextOf(at))];
    private readonly Lazy<ConditionalWeakTable<DeployedApp, ManagedApp>> _runners = new(() => []);

    public int Count => middleware.Length;

    public ManagedEnvironment Environment => environment;

    public ValueTask<InvocationResult> RunAt(int position, MiddlewareContext context) =>
        middleware[position].Invoke(context, _next[position]);

    /// <summary>Runs a function inside the middleware.</summary>
    public ValueTask<InvocationResult> InvokeAsync(
        DeployedFunction function,
        Invocation call,
        INodeHost host,
        CancellationToken ct
    )
    {
        var app = function.App.Loaded;
        if (IsTurn(call))
        {
            return app.InvokeAsync(call, host, ct);
        }

        var run = host.Middleware = new(this, function, call, host, ct);
        return app is IMiddlewareApp
            ? app.InvokeAsync(call, host, ct)
            : run.SurroundAsync(() => app.InvokeAsync(call, host, ct));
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
            host.Middleware ??= new(new([], environment), function, call, host, ct);
            (host.Middleware.Filter, call.HasMiddleware) = (filter, true);
        }
    }

    /// <summary>Returns the object that runs middleware for an app of another runtime.</summary>
    public ManagedApp RunnerOf(DeployedApp app) =>
        _runners.Value.GetOrAdd(app, static (_, shared) => new(shared, []), environment);

    // A turn replays the workflow's code. Its steps pass through the middleware.
    private static bool IsTurn(Invocation call) =>
        call.Function.IsWorkflow && WorkflowInput.Of(call.Event) is not null;

    private static MiddlewareNext NextOf(int position) =>
        context => context.Run.ContinueAsync(context, position + 1);
}
