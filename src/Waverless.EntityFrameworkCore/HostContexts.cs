using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Runtime;

namespace Waverless.EntityFrameworkCore;

/// <summary>Lets the services that send work find the contexts of host code.</summary>
internal static class HostContexts
{
    /// <summary>Wraps the factory that EF Core has registered, in a host whose senders can join.</summary>
    public static void WatchFactory<TContext>(IServiceCollection services)
        where TContext : DbContext
    {
        var own = services.Last(one =>
            one.ServiceType == typeof(IDbContextFactory<TContext>) && !one.IsKeyedService
        );
        if (
            own.ImplementationFactory is not null
            || own.ImplementationType?.Assembly == typeof(DbContext).Assembly
        )
        {
            services[services.IndexOf(own)] = new(own.ServiceType, Resolve, own.Lifetime);
        }

        object Resolve(IServiceProvider provider)
        {
            var joiner = provider.GetRequiredService<ContextJoiner<TContext>>();
            var inner =
                (IDbContextFactory<TContext>)(
                    own.ImplementationFactory?.Invoke(provider)
                    ?? joiner.Activator.CreateFactory(provider, own.Lifetime)
                    ?? ActivatorUtilities.CreateInstance(provider, own.ImplementationType!)
                );
            var isWrapped =
                inner is PooledDbContextFactory<TContext> || own.ImplementationFactory is null;
            return isWrapped && ContextServices.AreBound(provider)
                ? new JoiningFactory<TContext>(inner, joiner)
                : inner;
        }
    }

    public static HostTransactions.Source SourceOf(DbContext context)
    {
        // A loop that does not dispose its contexts must not keep them in its execution context.
        var reference = new WeakReference<DbContext?>(context);
        var (lease, gate) = (context.ContextId, new Lock());
        return new(
            () => Read(one => one.Database) is not null,
            () => Read(one => ContextTransactions.Of(one)?.Outbox)
        );

        T? Read<T>(Func<DbContext, T?> read)
            where T : class
        {
            lock (gate)
            {
                try
                {
                    return reference.TryGetTarget(out var one) && one.ContextId == lease
                        ? read(one)
                        : null;
                }
                catch (ObjectDisposedException)
                {
                    reference.SetTarget(null);
                    return null;
                }
            }
        }
    }
}
