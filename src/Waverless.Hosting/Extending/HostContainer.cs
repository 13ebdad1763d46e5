using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Hosting;

/// <summary>Covers the differences between dependency injection containers. Thread-safe.</summary>
internal sealed class HostContainer(IServiceProvider root)
{
    // Null if a scope has one provider. Autofac gives each service a provider of its own.
    private readonly ScopeMark? _rootMark =
        root.GetService<IServiceProvider>() == root ? null : MarkOf(root);

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton(provider => new HostContainer(provider));
        services.AddScoped(_ => new ScopeMark());
    }

    /// <summary>Refuses a container that would switch on all optional features of the node.</summary>
    public static void Check(IServiceProvider services)
    {
        if (services.GetService<Unregistered>() is not null)
        {
            throw new InvalidOperationException(
                "The host's container creates classes that are not registered, including those of "
                    + "Waverless. Limit that rule to your services. In Autofac, pass a predicate to "
                    + "AnyConcreteTypeNotAlreadyRegisteredSource."
            );
        }
    }

    public bool IsRoot(IServiceProvider scope) =>
        scope == root || (_rootMark is not null && MarkOf(scope) == _rootMark);

    private static ScopeMark? MarkOf(IServiceProvider scope)
    {
        try
        {
            return scope.GetService<ScopeMark>();
        }
        catch (InvalidOperationException)
        {
            // A container can refuse scoped services at its root.
            return null;
        }
    }

    private sealed class ScopeMark;

    private sealed class Unregistered;
}
