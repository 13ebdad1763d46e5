using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Waverless.Hosting;

/// <summary>The service of <c>AddWaverlessDbContext</c>, which <c>AddDbContext</c> can replace.</summary>
internal sealed class ContextRegistration(IServiceCollection services, ServiceDescriptor context)
{
    public bool IsReplaced =>
        services
            .LastOrDefault(one => one.ServiceType == context.ServiceType && !one.IsKeyedService)
            ?.ImplementationType == context.ServiceType;

    /// <summary>Registers the contexts again for which a test has selected another database.</summary>
    public static void RestoreAll(IServiceCollection services) =>
        services
            .Select(one => one.ImplementationInstance)
            .OfType<ContextRegistration>()
            .Where(one => one.IsReplaced)
            .ToList()
            .ForEach(one => one.Register());

    public void Register() => services.RemoveAll(context.ServiceType).Add(context);

    public void ThrowIfReplaced()
    {
        if (IsReplaced)
        {
            var name = context.ServiceType.Name;
            throw new InvalidOperationException(
                $"A later call such as AddDbContext has replaced '{name}', which would join no transaction. "
                    + $"Call AddWaverlessDbContext<{name}>() after that call. In a test, call "
                    + "AddWaverlessIntegrationTesting() last."
            );
        }
    }
}
