using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using FilterFactory = System.Func<
    Microsoft.AspNetCore.Http.EndpointFilterFactoryContext,
    Microsoft.AspNetCore.Http.EndpointFilterDelegate,
    Microsoft.AspNetCore.Http.EndpointFilterDelegate
>;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>The filters of an endpoint, as its metadata, or the filters that a function declares.</summary>
internal sealed class EndpointFilters(
    IReadOnlyList<FilterFactory> factories,
    EndpointFilterFactoryContext? target
) : IRunFilter
{
    private static readonly EndpointFilterDelegate _last = FilterContext.ContinueAsync;

    private readonly Lazy<EndpointFilterDelegate> _chain = new(() =>
        factories.Reverse().Aggregate(_last, (next, factory) => factory(target!, next))
    );

    public IReadOnlyList<FilterFactory> Factories => factories;

    /// <summary>Null if no factory has a filter for the function.</summary>
    public EndpointFilterDelegate? Chain => _chain.Value == _last ? null : _chain.Value;

    bool IRunFilter.HasAccepted => false;

    public static IEnumerable<FilterFactory> FactoriesOf(IEnumerable<object> metadata) =>
        metadata
            .OfType<IEndpointFilter>()
            .Select(filter =>
                (FilterFactory)((_, next) => context => filter.InvokeAsync(context, next))
            );

    public static EndpointFilters Create(
        IEnumerable<FilterFactory> factories,
        MethodInfo? method,
        IServiceProvider services
    ) =>
        new(
            [.. factories],
            new() { MethodInfo = method ?? _last.Method, ApplicationServices = services }
        );

    /// <inheritdoc cref="IWebFramework.AddFilters"/>
    public static ManagedFunction AddTo(ManagedFunction function)
    {
        // The filters of a class are meant for its endpoints, and not for its timers.
        var declared = function.Endpoint with
        {
            Method = function.Method,
        };
        return FactoriesOf(EndpointMetadata.Of(declared)).ToList() is { Count: > 0 } found
            ? function with
            {
                Filter = new EndpointFilters(found, null),
            }
            : function;
    }

    /// <summary>Refuses a filter that would never run.</summary>
    public static ManagedFunction Check(ManagedFunction function, FunctionManifest manifest)
    {
        var declared = EndpointMetadata.DeclarationOf(function);
        var own = EndpointMetadata.Of(declared).Select(item => item.GetType());
        var skipped = EndpointMetadata
            .OfInterfaces(declared)
            .OfType<IEndpointFilter>()
            .Select(item => item.GetType())
            .Except(own);
        var error =
            skipped.FirstOrDefault() is { } filter
                ? $"The filter {filter.Name} has no effect on an interface. Move it to the implementation."
            : manifest is { IsWorkflow: true, TakesRequests: false } && function.Filter is not null
                ? "The filters of a workflow guard its HTTP trigger, and it has none. Use middleware."
            : null;
        return error is null ? function : throw new SignatureException(error);
    }

    /// <summary>Records the filters of an endpoint, and moves them into its function's runs.</summary>
    /// <param name="endpoint">The endpoint, after all its conventions.</param>
    /// <param name="route">Null for the endpoints of uploaded apps, whose filters stay.</param>
    /// <param name="node">The host's node.</param>
    public static void Capture(EndpointBuilder endpoint, OwnRoute? route, NodeAccess node)
    {
        if (endpoint.FilterFactories.Count == 0)
        {
            return;
        }

        var filters = Create(
            endpoint.FilterFactories,
            route?.Declared.Method,
            endpoint.ApplicationServices
        );
        endpoint.Metadata.Add(filters);
        if (route is not { Function: var address })
        {
            return;
        }

        endpoint.FilterFactories.Clear();
        if (filters.Chain is { } chain)
        {
            // An uploaded app can replace the function, and must stay behind the filters.
            route.HasFilters = true;
            endpoint.FilterFactories.Add(
                (_, next) =>
                    context =>
                        IsManaged(
                            FunctionEndpoint.Find(node.Catalog, address.App, address.Function)
                        )
                            ? next(context)
                            : chain(
                                new FilterContext(context.HttpContext, null, _ => next(context))
                            )
            );
        }
    }

    public static bool IsManaged(DeployedFunction? function) =>
        function?.App.Traits.Kind == InstanceKind.Managed;

    /// <summary>Runs the filters without a request, with the values that the function receives.</summary>
    public ValueTask<InvocationResult> RunAsync(IInvocationHost host)
    {
        var function = ((INodeHost)host).Middleware!.Deferred!.Context;
        var http = new DefaultHttpContext
        {
            RequestServices = function.Services,
            RequestAborted = function.NodeToken,
        };
        http.User = function.User ?? http.User;
        http.Request.Path = $"/{function.Address}";
        http.Request.QueryString = function.Query is { } query ? new($"?{query}") : default;
        foreach (var (name, value) in function.Values?.Headers ?? [])
        {
            http.Request.Headers[name] = value;
        }

        foreach (var (name, value) in function.Values?.Route ?? [])
        {
            http.Request.RouteValues[name] = value;
        }

        return new FilteredCall(_chain.Value, http, null).RunAsync(host);
    }
}

/// <summary>The context that filters receive. Its arguments are null if they are not available.</summary>
internal sealed class FilterContext(
    HttpContext http,
    IList<object?>? arguments,
    EndpointFilterDelegate function
) : EndpointFilterInvocationContext
{
    public override HttpContext HttpContext => http;

    public override IList<object?> Arguments =>
        arguments
        ?? throw new NotSupportedException(
            $"Filters cannot read the arguments of '{http.Request.Path}', because it is a workflow, an "
                + "uploaded app, or part of a library that was built with an earlier version of Waverless."
        );

    private EndpointFilterDelegate Function => function;

    public static ValueTask<object?> ContinueAsync(EndpointFilterInvocationContext context) =>
        context is FilterContext own
            ? own.Function(own)
            : throw new NotSupportedException(
                "A filter of a function passed another context to 'next'. Change the items of 'Arguments'."
            );

    public override T GetArgument<T>(int index) => (T)Arguments[index]!;
}
