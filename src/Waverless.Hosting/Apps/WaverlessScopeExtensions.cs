using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting;
using Waverless.Invocations;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets functions receive the state of their callers' scoped services.</summary>
public static class WaverlessScopeExtensions
{
    /// <summary>
    /// Copies a value of a scoped service, such as the current tenant, from the scope of an HTTP request or a
    /// typed client to the scope of the function.
    /// </summary>
    /// <remarks>
    /// All work that the function starts inherits the value. The value named <c>tenant</c> also
    /// separates idempotency keys, debounce keys and timer names.
    /// </remarks>
    /// <typeparam name="TService">Type of the service. It must be registered as scoped.</typeparam>
    /// <param name="builder">The node's builder.</param>
    /// <param name="name">Name under which the value is stored with messages. Do not change it later.</param>
    /// <param name="get">Returns the value, or null if it is not set.</param>
    /// <param name="set">Sets the value in a new instance of the service.</param>
    /// <exception cref="InvalidOperationException">
    /// The service has not been registered as scoped, or the name is already used.
    /// </exception>
    public static IWaverlessBuilder CarryScoped<TService>(
        this IWaverlessBuilder builder,
        string name,
        Func<TService, string?> get,
        Action<TService, string> set
    )
        where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(get);
        ArgumentNullException.ThrowIfNull(set);
        var services = builder.Services;
        if (
            services.Any(one =>
                !one.IsKeyedService
                && one.ImplementationInstance is CarriedService known
                && known.Name == name
            )
        )
        {
            throw new InvalidOperationException(
                $"CarryScoped() was called twice with the name '{name}'."
            );
        }

        if (
            services
                .LastOrDefault(one => !one.IsKeyedService && one.ServiceType == typeof(TService))
                ?.Lifetime != ServiceLifetime.Scoped
        )
        {
            throw new InvalidOperationException(
                $"CarryScoped() needs {typeof(TService).Name} as a scoped service. "
                    + "Call AddScoped before AddWaverless."
            );
        }

        services.AddSingleton(
            new CarriedService(
                name,
                scope => get(scope.GetRequiredService<TService>()),
                (scope, value) => set(scope.GetRequiredService<TService>(), value)
            )
        );
        services.TryAddSingleton(provider => new CarriedServices(
            provider.GetServices<CarriedService>()
        ));
        ContextServices.BindSenders(services);
        return builder;
    }

    /// <summary>
    /// Adds a hook that sets headers whenever a request, host code or a function starts work.
    /// </summary>
    /// <param name="builder">The node's builder.</param>
    /// <param name="hook">
    /// Receives the sender's service scope and the inherited headers, which it can change. It runs for each
    /// call, send and write, so it must be quick. Its exception fails that operation.
    /// </param>
    public static IWaverlessBuilder UseWorkHeaders(
        this IWaverlessBuilder builder,
        Action<IServiceProvider, IDictionary<string, string>> hook
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(hook);
        builder.Services.AddSingleton(new HeaderHook(hook));
        ContextServices.BindSenders(builder.Services);
        return builder;
    }
}
