using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Simulation.Clusters;

/// <summary>The .NET functions of a simulated node.</summary>
/// <param name="functions">The functions.</param>
/// <param name="partitionsOf">
/// Returns the number of partitions of an app. The first placeholder of a key selects the partition.
/// </param>
internal sealed class ManagedFunctions(
    IReadOnlyList<FunctionRegistration> functions,
    Func<string, int> partitionsOf
)
{
    public IEnumerable<AppVersion> Versions =>
        ManagedApps
            .ToPackages(Registered())
            .Select(package => new AppVersion(
                AppPackage.Create(Change(Spread(package.Manifest))),
                null
            ));

    public IFunctionRuntime Runtime(TimeProvider time, ContextRule contexts) =>
        new ManagedRuntime(
            Registered(),
            new ServiceCollection().AddSingleton(contexts).BuildServiceProvider(),
            time,
            new CheckedLoggers().CreateLogger<ManagedRuntime>()
        );

    private List<FunctionRegistration> Registered()
    {
        var sources = new AppSources();
        sources.Functions.AddRange(functions);
        return sources.MarkTenantKeys();
    }

    private AppManifest Spread(AppManifest app) =>
        partitionsOf(app.Name) == 1
            ? app
            : app with
            {
                Partitions = partitionsOf(app.Name),
                Functions = [.. app.Functions.Select(Spread)],
            };

    private static FunctionManifest Spread(FunctionManifest function) =>
        function with
        {
            Kvs = [.. function.Kvs.Select(grant => grant with { PartitionPlaceholder = 0 })],
        };

    public Func<AppManifest, AppManifest> Change { get; init; } = manifest => manifest;
}
