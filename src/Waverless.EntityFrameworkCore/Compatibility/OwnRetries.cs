using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Compatibility;

namespace Waverless.EntityFrameworkCore.Compatibility;

/// <summary>Before 1.3, a function refuses a context that enables retries in OnConfiguring.</summary>
internal static class OwnRetries
{
    public static bool AreRefused<TContext>(TContext context, IServiceProvider scope)
        where TContext : DbContext =>
        !scope.GetRequiredService<Behaviors>().JoinHostCode
        && HasStrategy(context.GetService<IDbContextOptions>())
        && !HasStrategy(scope.GetRequiredService<DbContextOptions<TContext>>())
        && context.GetService<IExecutionStrategyFactory>().Create().RetriesOnFailure;

    private static bool HasStrategy(IDbContextOptions options) =>
        options.Extensions.Any(one =>
            one is RelationalOptionsExtension { ExecutionStrategyFactory: not null }
        );
}
