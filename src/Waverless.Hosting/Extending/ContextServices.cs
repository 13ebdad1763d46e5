using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting.Tenancy;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Sql;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Hosting;

/// <summary>Connects the <see cref="ContextRule"/> to the services of a host.</summary>
internal sealed class ContextServices(IServiceProvider root, HostContainer container)
{
    private static readonly Type[] Senders =
    [
        typeof(IFunctionInvoker),
        typeof(IKvStore),
        typeof(IJobs),
        typeof(IWorkflows),
        typeof(ITimers),
        typeof(IBulkActions),
    ];

    private readonly ConcurrentDictionary<(ServiceDescriptor, object?), object> _singletons = new();

    /// <summary>An execution context without any <see cref="AsyncLocal{T}"/> values.</summary>
    public static ExecutionContext EmptyContext => field ??= OnNewThread(ExecutionContext.Capture)!;

    public static ContextRule CreateRule(IServiceProvider services) =>
        new()
        {
            Services = services,
            Carried = services.GetService<CarriedServices>(),
            TenantSource = HostTenantContexts.Create(services),
            Hooks = [.. services.GetServices<HeaderHook>()],
            Sources =
            [
                new CallerSource(),
                new JobOwnerSource(services),
                OnNewThread(() => new CultureSource()),
            ],
        };

    /// <summary>Reads a value without the execution context of the caller.</summary>
    private static T OnNewThread<T>(Func<T> read)
    {
        var value = default(T)!;
        var thread = new Thread(() => value = read());
        thread.UnsafeStart();
        thread.Join();
        return value;
    }

    /// <summary>Lets the services that start work read the scope from which they are resolved.</summary>
    public static void BindSenders(IServiceCollection services)
    {
        services.TryAddSingleton<ContextServices>();
        for (var index = 0; index < services.Count; index++)
        {
            var one = services[index];
            Delegate? factory = one.IsKeyedService
                ? one.KeyedImplementationFactory
                : one.ImplementationFactory;
            if (
                one.Lifetime == ServiceLifetime.Singleton
                && Senders.Contains(one.ServiceType)
                && factory?.Target?.GetType().Assembly == typeof(ContextServices).Assembly
            )
            {
                services.AddSingleton(new Unbound(one));
                services[index] = new(
                    one.ServiceType,
                    one.ServiceKey,
                    (scope, key) =>
                        scope.GetRequiredService<ContextServices>().Resolve(one, key, scope),
                    ServiceLifetime.Transient
                );
            }
        }
    }

    /// <summary>Binds the senders once the host has contexts on which its sends depend.</summary>
    /// <remarks>Other hosts keep their singletons, whose decorators can have state.</remarks>
    public static void BindOutbox(IServiceCollection services)
    {
        if (services.Any(one => one.ServiceType == typeof(HostTransactions)))
        {
            BindSenders(services);
        }
    }

    public static bool AreBound(IServiceProvider services) =>
        services.GetService<Unbound>() is not null;

    /// <summary>Returns null unless host code can enqueue work in its database transactions.</summary>
    public static IWorkOutbox? FindOutbox(IServiceProvider services)
    {
        foreach (var context in services.GetServices<ContextRegistration>())
        {
            context.ThrowIfReplaced();
        }

        return services.GetService<IWorkOutbox>();
    }

    /// <summary>Returns the services, with the senders as singletons unless they depend on a scope.</summary>
    public static IEnumerable<ServiceDescriptor> EffectiveOf(
        IServiceCollection services,
        IServiceProvider provider
    ) =>
        provider.GetRequiredService<ContextRule>().ReadsScopes
            ? services
            : services.Concat(provider.GetServices<Unbound>().Select(one => one.Service));

    private object Resolve(ServiceDescriptor service, object? key, IServiceProvider scope)
    {
        var single = _singletons.GetOrAdd(
            (service, key),
            _ =>
                service.IsKeyedService
                    ? service.KeyedImplementationFactory!(root, key)
                    : service.ImplementationFactory!(root)
        );
        return container.IsRoot(scope) ? single : ((WorkSender)single).In(scope);
    }

    private sealed record Unbound(ServiceDescriptor Service);
}
