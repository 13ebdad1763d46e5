using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.EntityFrameworkCore.Sharing;

/// <summary>Wraps the concurrency detector of a context in <see cref="ContextUse"/>.</summary>
internal sealed class ContextUseExtension : IDbContextOptionsExtension
{
    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    public void ApplyServices(IServiceCollection services)
    {
        var own = services.LastOrDefault(one => one.ServiceType == typeof(IConcurrencyDetector));
        if (own?.ImplementationType is { } type)
        {
            var create = ActivatorUtilities.CreateFactory(type, []);
            services[services.IndexOf(own)] = ServiceDescriptor.Scoped<IConcurrencyDetector>(
                provider => new ContextUse((IConcurrencyDetector)create(provider, null))
            );
        }
    }

    public void Validate(IDbContextOptions options) { }

    private sealed class ExtensionInfo(IDbContextOptionsExtension extension)
        : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) =>
            other is ExtensionInfo;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) { }
    }
}
