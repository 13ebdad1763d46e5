using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;

namespace Waverless.Hosting.Buckets;

/// <summary>Registers the buckets that runs can read.</summary>
internal static class NamedBuckets
{
    /// <exception cref="ArgumentException">The name is empty, or another bucket has this name.</exception>
    public static IWaverlessBuilder Add(
        IWaverlessBuilder builder,
        string name,
        Func<IServiceProvider, IObjectStore> create
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (
            builder.Services.Any(service =>
                service.ServiceType == typeof(IObjectStore) && name.Equals(service.ServiceKey)
            )
        )
        {
            throw new ArgumentException(
                $"The bucket '{name}' was added twice. Give each bucket its own name.",
                nameof(name)
            );
        }

        builder.Services.AddKeyedSingleton(name, (services, _) => create(services));
        return builder;
    }
}
