using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.EntityFrameworkCore.Registration;

/// <summary>Creates contexts that can join, also if later code has replaced their options.</summary>
/// <param name="services">The final registrations of the host.</param>
internal sealed class ContextActivator<TContext>(IServiceCollection services)
    where TContext : DbContext
{
    // A later AddDbContext adds a scoped configuration, which a singleton cannot resolve.
    private readonly bool _hasScopedPart = services.Any(one =>
        one.ServiceType == typeof(IDbContextOptionsConfiguration<TContext>)
        && one.Lifetime == ServiceLifetime.Scoped
    );
    private readonly bool _hasSharedOptions =
        services.LastOrDefault(one => one.ServiceType == typeof(DbContextOptions<TContext>)) is
        { Lifetime: ServiceLifetime.Singleton, ImplementationInstance: null };

    public TContext Create(IServiceProvider scope)
    {
        var options =
            _hasScopedPart && _hasSharedOptions
                ? Configure(scope)
                : scope.GetRequiredService<DbContextOptions<TContext>>();
        if (!JoinableOptions.AreApplied(options))
        {
            var builder = new DbContextOptionsBuilder<TContext>(options);
            JoinableOptions.Apply(builder, scope.GetRequiredService<LoneSendCheck>());
            options = builder.Options;
        }

        return ActivatorUtilities.CreateInstance<TContext>(scope, options);
    }

    /// <summary>Returns a factory for contexts whose options depend on a scope. Otherwise null.</summary>
    /// <remarks>The callers of a singleton must not share scoped services, such as their tenant.</remarks>
    public IDbContextFactory<TContext>? CreateFactory(
        IServiceProvider provider,
        ServiceLifetime lifetime
    ) =>
        !_hasScopedPart
            ? null
            : new Factory(() =>
                Create(
                    lifetime != ServiceLifetime.Singleton
                        ? provider
                        : SeparateWrites.Run?.Services ?? provider.CreateScope().ServiceProvider
                )
            );

    private static DbContextOptions<TContext> Configure(IServiceProvider scope)
    {
        var builder = new DbContextOptionsBuilder<TContext>().UseApplicationServiceProvider(scope);
        foreach (var configuration in scope.GetServices<IDbContextOptionsConfiguration<TContext>>())
        {
            configuration.Configure(scope, builder);
        }

        return builder.Options;
    }

    private sealed class Factory(Func<TContext> create) : IDbContextFactory<TContext>
    {
        public TContext CreateDbContext() => create();
    }
}
