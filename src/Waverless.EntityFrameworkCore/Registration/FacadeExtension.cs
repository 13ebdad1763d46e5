using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.EntityFrameworkCore.Registration;

/// <summary>Gives a relational context that cannot join a <see cref="FirstUseFacade"/>.</summary>
/// <remarks>
/// Interceptors run in async methods, and cannot mark the code that begins a transaction. Unlike this
/// extension, <c>ReplaceService</c> would make a context with <c>UseInternalServiceProvider</c> throw.
/// </remarks>
internal sealed class FacadeExtension : IDbContextOptionsExtension
{
    // This extension can precede that of the provider, which then omits its own registration.
    private static readonly Lazy<Type> NonRelational = new(() =>
    {
        var core = new ServiceCollection();
        new EntityFrameworkServicesBuilder(core).TryAddCoreServices();
        return core.Single(one =>
            one.ServiceType == typeof(IDatabaseFacadeDependencies)
        ).ImplementationType!;
    });

    public DbContextOptionsExtensionInfo Info => field ??= new Description(this);

    public void ApplyServices(IServiceCollection services) =>
        services.AddScoped(provider =>
            provider.GetService<IRelationalDatabaseFacadeDependencies>() is { } inner
                ? new FirstUseFacade(inner, provider.GetRequiredService<ICurrentDbContext>())
                : (IDatabaseFacadeDependencies)
                    ActivatorUtilities.CreateInstance(provider, NonRelational.Value)
        );

    public void Validate(IDbContextOptions options) { }

    private sealed class Description(FacadeExtension extension)
        : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) =>
            other is Description;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) { }
    }
}
