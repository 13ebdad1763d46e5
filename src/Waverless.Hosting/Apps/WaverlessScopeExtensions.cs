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
    /// The value also reaches other nodes, jobs, called functions, the receivers of the function's
    /// messages, and the functions that its writes trigger. Timers, batches and workflows receive no
    /// value.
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
        return builder;
    }
}
