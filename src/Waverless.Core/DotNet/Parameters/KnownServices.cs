using System.Collections;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Runtime.Managed;

/// <summary>The services of a container that resolves every array and list, as Autofac does.</summary>
internal sealed class KnownServices(IServiceProviderIsService known, IServiceProvider services)
    : IServiceProviderIsKeyedService
{
    private static readonly Type[] Lists =
    [
        typeof(IEnumerable<>),
        typeof(ICollection<>),
        typeof(IList<>),
        typeof(IReadOnlyCollection<>),
        typeof(IReadOnlyList<>),
        typeof(List<>),
    ];

    /// <summary>Returns the services for binding parameters. Null if the container lists none.</summary>
    public static IServiceProviderIsService? Of(IServiceProvider services)
    {
        var known = services.GetService<IServiceProviderIsService>();
        return known?.IsService(typeof(KnownServices[])) == true
            ? new KnownServices(known, services)
            : known;
    }

    public bool IsService(Type serviceType) => known.IsService(serviceType);

    public bool IsKeyedService(Type serviceType, object? serviceKey) =>
        known is not IServiceProviderIsKeyedService keyed
        || keyed.IsKeyedService(serviceType, serviceKey);

    /// <summary>Returns true for a list if neither the list nor its element type is registered.</summary>
    public bool IsImplicitList(Type type) =>
        ElementOf(type) is { } element
        && (!IsService(element) || IsImplicitList(element))
        && !HasRegistration(type);

    private static Type? ElementOf(Type type) =>
        type.IsGenericType && Lists.Contains(type.GetGenericTypeDefinition())
            ? type.GenericTypeArguments[0]
            : type.GetElementType();

    private static bool HasItems(object? value, Type type) =>
        ElementOf(type) is not { } element
        || (
            value is IEnumerable items && items.Cast<object?>().Any(item => HasItems(item, element))
        );

    // The container's own registrations cannot be listed. Without one, each list is new and empty.
    private bool HasRegistration(Type type)
    {
        try
        {
            using var scope = services.CreateScope();
            var list = scope.ServiceProvider.GetService(type);
            return HasItems(list, type)
                || (list is not (null or Array) && list == scope.ServiceProvider.GetService(type));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Only a registered factory can fail, for example because it needs a running function.
            return true;
        }
    }
}
