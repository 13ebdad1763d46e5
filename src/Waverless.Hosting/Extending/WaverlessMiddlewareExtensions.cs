using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Runtime.Middleware;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>
/// Adds middleware around all functions and workflow steps. The first middleware is the outermost. In a
/// cluster, add the same middleware on every node.
/// </summary>
public static class WaverlessMiddlewareExtensions
{
    /// <summary>Adds a middleware that is resolved from the service scope of each run.</summary>
    /// <typeparam name="T">Type of the middleware. It is scoped, unless the host registers it.</typeparam>
    /// <param name="builder">The builder.</param>
    public static IWaverlessBuilder UseFunctionMiddleware<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >(this IWaverlessBuilder builder)
        where T : class, IFunctionMiddleware
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddScoped<T>();
        return builder.UseFunctionMiddleware(
            static (context, next) =>
                context.Services.GetRequiredService<T>().InvokeAsync(context, next)
        );
    }

    /// <summary>Adds a delegate as middleware.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="middleware">Handles a run like <see cref="IFunctionMiddleware.InvokeAsync"/>.</param>
    public static IWaverlessBuilder UseFunctionMiddleware(
        this IWaverlessBuilder builder,
        Func<MiddlewareContext, MiddlewareNext, ValueTask<InvocationResult>> middleware
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(middleware);
        builder.Services.AddSingleton(new MiddlewareRegistration(middleware));
        builder.Services.TryAddSingleton(static services => new MiddlewarePipeline(
            [.. services.GetServices<MiddlewareRegistration>()],
            services.GetServices<IFunctionRuntime>().OfType<ManagedRuntime>().First().Environment
        ));
        return builder;
    }
}
