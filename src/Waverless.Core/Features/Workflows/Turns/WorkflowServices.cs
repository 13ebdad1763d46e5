using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Workflows;

/// <summary>The services of a workflow's own code. Each replay has a scope of its own.</summary>
internal sealed class WorkflowServices(WorkflowContext flow) : IKeyedServiceProvider
{
    public object? GetService(Type serviceType) =>
        flow.Turn.ScopeOf(serviceType).GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        flow.Turn.ScopeOf(null).GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        flow.Turn.ScopeOf(null).GetRequiredKeyedService(serviceType, serviceKey);
}

/// <summary>Tells which services of the host are singletons, and therefore outlive a scope.</summary>
internal sealed class SingletonTypes
{
    private readonly Dictionary<Type, ServiceLifetime> _lifetimes = new()
    {
        [typeof(IServiceScopeFactory)] = ServiceLifetime.Singleton,
    };

    public SingletonTypes(IEnumerable<ServiceDescriptor> services)
    {
        foreach (var service in services.Where(service => !service.IsKeyedService))
        {
            _lifetimes[service.ServiceType] = service.Lifetime;
        }
    }

    public bool Contains(Type type) =>
        (
            _lifetimes.TryGetValue(type, out var lifetime)
            || (
                type.IsGenericType
                && _lifetimes.TryGetValue(type.GetGenericTypeDefinition(), out lifetime)
            )
        )
        && lifetime == ServiceLifetime.Singleton;
}
