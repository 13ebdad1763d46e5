using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps.Packaging;
using Waverless.Concurrency;
using Waverless.Hosting.Logs;
using Waverless.Hosting.Threads;
using Waverless.Processes;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Scheduling;
using Waverless.Wasm;

namespace Waverless.Hosting.Extending;

/// <summary>Finds and checks the runtimes and schedulers that the host has registered.</summary>
internal static class HostExtensions
{
    [ThreadStatic]
    private static string? t_resolving;

    /// <summary>Returns all runtimes. Custom runtimes come first, so that they take precedence.</summary>
    public static List<IFunctionRuntime> RuntimesOf(IServiceProvider services, int threadsMax)
    {
        var all = Resolve<IFunctionRuntime>(services);
        if (all.TrueForAll(IsBuiltIn))
        {
            return all;
        }

        CheckClaims(all);
        var parts = PartsOf(services);
        return
        [
            .. all.OrderBy(IsBuiltIn)
                .Select(runtime =>
                    IsBuiltIn(runtime) ? runtime : new GuardedRuntime(runtime, parts, threadsMax)
                ),
        ];
    }

    public static bool HasCustomRuntimes(IServiceProvider services) =>
        !Resolve<IFunctionRuntime>(services).TrueForAll(IsBuiltIn);

    public static IEnumerable<IScheduler> SchedulersOf(IServiceProvider services) =>
        Resolve<IScheduler>(services)
            .Select(scheduler => new GuardedScheduler(scheduler, PartsOf(services)));

    public static string CheckName(string? name, object owner) =>
        string.IsNullOrWhiteSpace(name)
            ? throw new InvalidOperationException(
                $"{owner.GetType()} has no name. Return a short name in lower case from its Name property."
            )
            : name;

    private static bool IsBuiltIn(IFunctionRuntime runtime) =>
        runtime
            is ManagedRuntime
                or WasmFunctionRuntime
                or ProcessFunctionRuntime
                or IBuiltInRuntime;

    private static GuardParts PartsOf(IServiceProvider services) =>
        new(
            NodeClock.Of(services),
            services.GetRequiredService<BackgroundHealth>(),
            services.GetRequiredService<NodeLoggers>().CreateLogger("Waverless.Hosting.Extending")
        );

    public static List<T> Resolve<T>(IServiceProvider services)
        where T : class
    {
        // The service provider does not detect a cycle through factories, and would hang.
        if (t_resolving is { } outer)
        {
            throw new InvalidOperationException(
                $"An {outer} depends on a service of the node, such as IKvStore or IFunctionInvoker, but is "
                    + "created before the node. Inject IServiceProvider, and resolve the service later."
            );
        }

        t_resolving = typeof(T).Name;
        try
        {
            return [.. services.GetServices<T>()];
        }
        finally
        {
            t_resolving = null;
        }
    }

    private static void CheckClaims(List<IFunctionRuntime> runtimes)
    {
        var owners = new Dictionary<string, IFunctionRuntime>(StringComparer.OrdinalIgnoreCase);
        foreach (var runtime in runtimes)
        {
            foreach (var file in runtime.ArtifactFiles)
            {
                if (
                    string.IsNullOrWhiteSpace(file)
                    || file[0] == '.'
                    || file.AsSpan().ContainsAny("/\\*?")
                    || PackageContent.IsManifest(file)
                )
                {
                    throw new InvalidOperationException(
                        $"The runtime '{runtime.Name}' claims '{file}'; expected the full name of a file "
                            + "next to the manifest, such as 'app.calc'."
                    );
                }

                if (!owners.TryAdd(file, runtime) && owners[file] != runtime)
                {
                    throw new InvalidOperationException(
                        $"The runtimes '{owners[file].Name}' and '{runtime.Name}' both claim '{file}'. "
                            + "Remove one runtime, or change its ArtifactFiles."
                    );
                }
            }
        }
    }
}

/// <summary>A runtime in an optional Waverless package. The node does not supervise it.</summary>
internal interface IBuiltInRuntime : IFunctionRuntime;

/// <summary>Services for the types that protect the node from custom runtimes and schedulers.</summary>
internal sealed record GuardParts(TimeProvider Time, BackgroundHealth Health, ILogger Logger);
