using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Scheduling;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds custom runtimes and schedulers. In a cluster, add them on every node.</summary>
public static class WaverlessRuntimeExtensions
{
    /// <summary>Adds a runtime, which runs the apps that contain one of its files.</summary>
    /// <typeparam name="T">Type of the runtime. The host creates one instance.</typeparam>
    /// <param name="builder">The builder.</param>
    public static IWaverlessBuilder AddRuntime<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >(this IWaverlessBuilder builder)
        where T : class, IFunctionRuntime
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IFunctionRuntime, T>());
        return builder;
    }

    /// <summary>Adds a runtime, which runs the apps that contain one of its files.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="runtime">The runtime. The host does not dispose it.</param>
    public static IWaverlessBuilder AddRuntime(
        this IWaverlessBuilder builder,
        IFunctionRuntime runtime
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(runtime);
        builder.Services.AddSingleton(runtime);
        return builder;
    }

    /// <summary>Adds a scheduler that manifests and <c>Waverless:Scheduler</c> select by name.</summary>
    /// <typeparam name="T">Type of the scheduler. The host creates one instance.</typeparam>
    /// <param name="builder">The builder.</param>
    public static IWaverlessBuilder AddScheduler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >(this IWaverlessBuilder builder)
        where T : class, IScheduler
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IScheduler, T>());
        return builder;
    }

    /// <summary>Adds a scheduler that manifests and <c>Waverless:Scheduler</c> select by name.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="scheduler">The scheduler. The host does not dispose it.</param>
    public static IWaverlessBuilder AddScheduler(
        this IWaverlessBuilder builder,
        IScheduler scheduler
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(scheduler);
        return builder;
    }
}
