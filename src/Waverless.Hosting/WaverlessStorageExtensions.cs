using System.ComponentModel;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting;
using Waverless.Kv;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that replace or decorate the storage engine of a node.</summary>
public static class WaverlessStorageExtensions
{
    /// <summary>Stores the data in a custom engine. Such a node cannot be part of a cluster.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="create">Creates the engine. The node opens and disposes the engine.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IWaverlessBuilder UseStorage(
        this IWaverlessBuilder builder,
        Func<IServiceProvider, IStorageEngine> create
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(create);
        builder.Services.RemoveAll<IStorageEngine>().AddSingleton(create);
        return builder;
    }

    /// <summary>
    /// Wraps the engine that is registered so far, by default the built-in one. A host that uses
    /// PostgreSQL does not start with a decorator.
    /// </summary>
    /// <param name="builder">The node.</param>
    /// <param name="decorate">Creates the decorator of an engine.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IWaverlessBuilder DecorateStorage(
        this IWaverlessBuilder builder,
        Func<IStorageEngine, IServiceProvider, DelegatingStorageEngine> decorate
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(decorate);
        var inner = builder.Services.Last(service =>
            service.ServiceType == typeof(IStorageEngine) && !service.IsKeyedService
        );
        return builder.UseStorage(services =>
        {
            var engine =
                inner.ImplementationInstance
                ?? inner.ImplementationFactory?.Invoke(services)
                ?? ActivatorUtilities.CreateInstance(services, inner.ImplementationType!);
            return decorate((IStorageEngine)engine, services);
        });
    }
}
