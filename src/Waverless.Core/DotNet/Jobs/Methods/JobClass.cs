using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Jobs.Methods;

/// <summary>Finds the instance on which the jobs of a class run. Thread-safe.</summary>
/// <remarks>
/// A subclass that is registered for an interface is no such instance, because its overrides would run.
/// </remarks>
/// <typeparam name="T">The class.</typeparam>
internal sealed class JobClass<T>
    where T : class
{
    /// <summary>The registrations that can provide the class, in the order in which they are tried.</summary>
    private readonly Func<IServiceProvider, object?>[] _sources;
    private readonly bool _isKeyed;

    /// <param name="registered">Services of the host.</param>
    /// <param name="sequences">The <see cref="IEnumerable{T}"/> of each interface and base class.</param>
    public JobClass(IServiceCollection registered, Type[] sequences)
    {
        _sources = [.. sequences.SelectMany(sequence => SourcesOf(registered, sequence))];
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
        foreach (var source in _sources)
        {
            if (source(scope) is { } found && IsClass(found))
            {
                return (T)found;
            }
        }

        return _isKeyed
            ? throw new InvalidOperationException(
                $"{TypeText.Of(typeof(T))} is registered only with a key, which its jobs do not have. Also "
                    + "register the class without a key."
            )
            : Create(scope);
    }

    private static T Create(IServiceProvider scope) => scope.GetRequiredKeyedService<T>(CreatedKey);

    private static bool IsClass(object instance) =>
        instance.GetType() == typeof(T)
        || (instance is T && HiddenState.IsProxy(instance.GetType(), typeof(T)));

    /// <summary>Creates the other services of a type only if the container offers no other way.</summary>
    private static IEnumerable<Func<IServiceProvider, object?>> SourcesOf(
        IServiceCollection registered,
        Type sequence
    )
    {
        var type = sequence.GenericTypeArguments[0];
        var services = registered
            .Where(one => !one.IsKeyedService && one.ServiceType == type)
            .Reverse()
            .ToList();
        foreach (var service in services.Where(MayBeClass))
        {
            if (service == services[0])
            {
                yield return scope => scope.GetService(type);
            }
            else if (service.ImplementationInstance is { } instance)
            {
                yield return _ => instance;
            }
            else if (
                service is { ImplementationType: not null, Lifetime: not ServiceLifetime.Singleton }
            )
            {
                yield return Create;
            }
            else
            {
                yield return Search;
                yield break;
            }
        }

        // Another container, such as Autofac, can have a service type that the collection lacks.
        if (services is [])
        {
            yield return Search;
        }

        object? Search(IServiceProvider scope) =>
            ((IEnumerable<object>)scope.GetRequiredService(sequence)).LastOrDefault(IsClass);
    }

    private static bool MayBeClass(ServiceDescriptor service) =>
        service.ImplementationType == typeof(T)
        || (service.ImplementationInstance is { } instance && IsClass(instance))
        || (
            service.ImplementationFactory?.GetType().GenericTypeArguments is [_, var result]
            && result.IsAssignableFrom(typeof(T))
        );

    private static bool IsKeyedAsClass(ServiceDescriptor service) =>
        service.ServiceType == typeof(T)
        || service.KeyedImplementationType == typeof(T)
        || service.KeyedImplementationInstance is T;
}
