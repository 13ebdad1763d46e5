using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.EntityFrameworkCore;

/// <summary>Creates contexts that can join, also if later code has replaced their options.</summary>
/// <param name="services">The final registrations of the host.</param>
internal sealed class ContextActivator<TContext>(IServiceCollection services)
    where TContext : DbContext
{
    // A later AddDbContext adds a scoped configuration, which singleton options cannot resolve.
    private readonly bool _needsScope =
        services.LastOrDefault(one => one.ServiceType == typeof(DbContextOptions<TContext>))
            is { Lifetime: ServiceLifetime.Singleton, ImplementationInstance: null }
        && services.Any(one =>
            one.ServiceType == typeof(IDbContextOptionsConfiguration<TContext>)
            && one.Lifetime == ServiceLifetime.Scoped
        );

    public TContext Create(IServiceProvider scope)
    {
        var options = _needsScope
            ? Configure(scope)
            : scope.GetRequiredService<DbContextOptions<TContext>>();
        if (
            !JoinableOptions.AreApplied(options)
            && scope.GetService<Waverless.Compatibility.Behaviors>() is { JoinHostCode: true }
        )
        {
            var builder = new DbContextOptionsBuilder<TContext>(options);
            JoinableOptions.Apply(builder, scope.GetRequiredService<LoneSendCheck>());
            return ActivatorUtilities.CreateInstance<TContext>(scope, builder.Options);
        }

        return ActivatorUtilities.CreateInstance<TContext>(scope, _needsScope ? [options] : []);
    }

    private static DbContextOptions<TContext> Configure(IServiceProvider scope)
    {
        var builder = new DbContextOptionsBuilder<TContext>().UseApplicationServiceProvider(scope);
        foreach (var configuration in scope.GetServices<IDbContextOptionsConfiguration<TContext>>())
        {
            configuration.Configure(scope, builder);
        }

        return builder.Options;
    }
}
