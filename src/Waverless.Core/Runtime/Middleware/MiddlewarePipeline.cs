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

/// <summary>The middleware of a host. A host without middleware has no instance. Thread-safe.</summary>
internal sealed class MiddlewarePipeline(
    MiddlewareRegistration[] middleware,
    ManagedEnvironment environment
)
{
    private readonly MiddlewareNext[] _next = [.. middleware.Select((_, at) => NextOf(at))];
    private readonly ConditionalWeakTable<DeployedApp, ManagedApp> _runners = [];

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
        if (call.Function.IsWorkflow && WorkflowInput.Of(call.Event) is not null)
        {
            // A turn replays the workflow's code. Its steps pass through the middleware.
            return app.InvokeAsync(call, host, ct);
        }

        var run = host.Middleware = new(this, function, call, host, ct);
        return app is IMiddlewareApp
            ? app.InvokeAsync(call, host, ct)
            : run.SurroundAsync(() => app.InvokeAsync(call, host, ct));
    }

    /// <summary>Returns the object that runs middleware for an app of another runtime.</summary>
    public ManagedApp RunnerOf(DeployedApp app) =>
        _runners.GetOrAdd(app, static (_, shared) => new(shared, []), environment);

    private static MiddlewareNext NextOf(int position) =>
        context => context.Run.ContinueAsync(context, position + 1);
}
