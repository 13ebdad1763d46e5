using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime.Managed;

namespace Waverless.Jobs.Methods;

/// <summary>Finds the instance on which the jobs of a class run. Thread-safe.</summary>
/// <typeparam name="T">The class.</typeparam>
internal sealed class JobClass<T>
    where T : class
{
    /// <summary>For each service type that can provide the class, its <see cref="IEnumerable{T}"/>.</summary>
    private readonly Type[] _sequences;
    private readonly bool _isKeyed;

    /// <param name="registered">Services of the host.</param>
    /// <param name="sequences">The <see cref="IEnumerable{T}"/> of each interface and base class.</param>
    public JobClass(IServiceCollection registered, Type[] sequences)
    {
        _sequences = Array.FindAll(
            sequences,
            sequence => MayProvide(registered, sequence.GenericTypeArguments[0])
        );
        _isKeyed = registered.Any(one =>
            one.IsKeyedService && one.ServiceKey != CreatedKey && IsKeyedAsClass(one)
        );
    }

    /// <summary>
    /// Service key of the instances that are created for jobs, which the host's code cannot see.
    /// </summary>
    public static object CreatedKey { get; } = new();

    /// <summary>Returns the registered instance, or else a new one.</summary>
    /// <exception cref="InvalidOperationException">The class is registered only with a key.</exception>
    public T Resolve(IServiceProvider scope)
    {
        foreach (var sequence in _sequences)
        {
            if (
                ((IEnumerable<object>)scope.GetRequiredService(sequence))
                    .OfType<T>()
                    .LastOrDefault() is
                { } found
            )
            {
                return found;
            }
        }

        return _isKeyed
            ? throw new InvalidOperationException(
                $"{TypeText.Of(typeof(T))} is registered only with a key, which its jobs do not have. Also "
                    + "register the class without a key."
            )
            : scope.GetRequiredKeyedService<T>(CreatedKey);
    }

    // Another container, such as Autofac, can have a service type that the collection lacks.
    private static bool MayProvide(IServiceCollection registered, Type type)
    {
        var services = registered
            .Where(one => !one.IsKeyedService && one.ServiceType == type)
            .ToList();
        return services is [] || services.Exists(MayBeClass);
    }

    private static bool MayBeClass(ServiceDescriptor service) =>
        service.ImplementationFactory is not null
        || service.ImplementationInstance is T
        || typeof(T).IsAssignableFrom(service.ImplementationType);

    private static bool IsKeyedAsClass(ServiceDescriptor service) =>
        service.ServiceType == typeof(T)
        || service.KeyedImplementationType == typeof(T)
        || service.KeyedImplementationInstance is T;
}
