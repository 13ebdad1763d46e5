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
    public IEnumerable<AppVersion> VersionsAt(SimLevel level) =>
        ManagedApps
            .ToPackages(FunctionsAt(level))
            .Select(package => new AppVersion(
                AppPackage.Create(Change(Spread(package.Manifest))),
                null
            ));

    public IFunctionRuntime Runtime(TimeProvider time, SimLevel level, ContextRule contexts) =>
        new ManagedRuntime(
            FunctionsAt(level),
            new ServiceCollection()
                .AddSingleton(level.Behaviors)
                .AddSingleton(contexts)
                .BuildServiceProvider(),
            time,
            new CheckedLoggers().CreateLogger<ManagedRuntime>()
        );

    private List<FunctionRegistration> FunctionsAt(SimLevel level)
    {
        var sources = new AppSources();
        sources.Functions.AddRange(functions);
        return sources.FunctionsFor(level.Behaviors);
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
