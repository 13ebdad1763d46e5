using Microsoft.Extensions.DependencyInjection;
using Waverless.Compatibility;
using Waverless.Hosting.Extending;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting;

/// <summary>Gives custom runtimes that were written for 1.0.0 extra time at deadlines and unloads.</summary>
internal sealed class EarlyRuntimes(List<AddedRuntime> added)
{
    /// <summary>Returns null at level 1.1, which treats all runtimes alike.</summary>
    public static EarlyRuntimes? Of(IServiceProvider services) =>
        services.GetRequiredService<Behaviors>().InterruptAllRuntimes
            ? null
            : new([.. services.GetServices<AddedRuntime>()]);

    /// <summary>Returns null for a runtime that uses the API of a later release.</summary>
    public GuardedRuntime? Guard(IFunctionRuntime runtime, GuardParts parts, int threadsMax) =>
        runtime.ArtifactFiles.Count > 0 || added.Contains(new(runtime.GetType()))
            ? null
            : new(runtime, parts, threadsMax)
            {
                DeadlineDelay = OverdueRuns.GracePeriod,
                UnloadTimeout = TimeSpan.FromMinutes(2),
            };
}
