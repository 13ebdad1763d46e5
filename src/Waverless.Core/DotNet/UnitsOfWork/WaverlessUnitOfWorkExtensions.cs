using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Runtime;

/// <summary>Runs delegates with injected parameters in an <see cref="IWaverlessUnitOfWork"/>.</summary>
/// <remarks>A parameter is a service of the run's scope, or its <see cref="CancellationToken"/>.</remarks>
public static class WaverlessUnitOfWorkExtensions
{
    /// <summary>Runs and commits code without parameters.</summary>
    public static Task RunAsync(
        this IWaverlessUnitOfWork unit,
        Func<Task> work,
        CancellationToken ct = default
    ) => StartAsync(unit, work, (_, _) => WithResultAsync(work()), ct);

    /// <summary>Runs and commits code without parameters, and returns its result.</summary>
    public static Task<TResult> RunAsync<TResult>(
        this IWaverlessUnitOfWork unit,
        Func<Task<TResult>> work,
        CancellationToken ct = default
    ) => StartAsync(unit, work, (_, _) => work(), ct);

    /// <summary>Runs and commits code with one injected parameter.</summary>
    public static Task RunAsync<T1>(
        this IWaverlessUnitOfWork unit,
        Func<T1, Task> work,
        CancellationToken ct = default
    ) => StartAsync(unit, work, (scope, token) => WithResultAsync(work(Get<T1>(scope, token))), ct);

    /// <summary>Runs and commits code with one injected parameter, and returns its result.</summary>
    public static Task<TResult> RunAsync<T1, TResult>(
        this IWaverlessUnitOfWork unit,
        Func<T1, Task<TResult>> work,
        CancellationToken ct = default
    ) => StartAsync(unit, work, (scope, token) => work(Get<T1>(scope, token)), ct);

    /// <summary>Runs and commits code with two injected parameters.</summary>
    public static Task RunAsync<T1, T2>(
        this IWaverlessUnitOfWork unit,
        Func<T1, T2, Task> work,
        CancellationToken ct = default
    ) =>
        StartAsync(
            unit,
            work,
            (scope, token) => WithResultAsync(work(Get<T1>(scope, token), Get<T2>(scope, token))),
            ct
        );

    /// <summary>Runs and commits code with two injected parameters, and returns its result.</summary>
    public static Task<TResult> RunAsync<T1, T2, TResult>(
        this IWaverlessUnitOfWork unit,
        Func<T1, T2, Task<TResult>> work,
        CancellationToken ct = default
    ) =>
        StartAsync(
            unit,
            work,
            (scope, token) => work(Get<T1>(scope, token), Get<T2>(scope, token)),
            ct
        );

    /// <summary>Runs and commits code with three injected parameters.</summary>
    public static Task RunAsync<T1, T2, T3>(
        this IWaverlessUnitOfWork unit,
        Func<T1, T2, T3, Task> work,
        CancellationToken ct = default
    ) =>
        StartAsync(
            unit,
            work,
            (scope, token) =>
                WithResultAsync(
                    work(Get<T1>(scope, token), Get<T2>(scope, token), Get<T3>(scope, token))
                ),
            ct
        );

    /// <summary>Runs and commits code with three injected parameters, and returns its result.</summary>
    public static Task<TResult> RunAsync<T1, T2, T3, TResult>(
        this IWaverlessUnitOfWork unit,
        Func<T1, T2, T3, Task<TResult>> work,
        CancellationToken ct = default
    ) =>
        StartAsync(
            unit,
            work,
            (scope, token) =>
                work(Get<T1>(scope, token), Get<T2>(scope, token), Get<T3>(scope, token)),
            ct
        );

    /// <summary>Runs and commits code with four injected parameters.</summary>
    public static Task RunAsync<T1, T2, T3, T4>(
        this IWaverlessUnitOfWork unit,
        Func<T1, T2, T3, T4, Task> work,
        CancellationToken ct = default
    ) =>
        StartAsync(
            unit,
            work,
            (scope, token) =>
                WithResultAsync(
                    work(
                        Get<T1>(scope, token),
                        Get<T2>(scope, token),
                        Get<T3>(scope, token),
                        Get<T4>(scope, token)
                    )
                ),
            ct
        );

    /// <summary>Runs and commits code with four injected parameters, and returns its result.</summary>
    public static Task<TResult> RunAsync<T1, T2, T3, T4, TResult>(
        this IWaverlessUnitOfWork unit,
        Func<T1, T2, T3, T4, Task<TResult>> work,
        CancellationToken ct = default
    ) =>
        StartAsync(
            unit,
            work,
            (scope, token) =>
                work(
                    Get<T1>(scope, token),
                    Get<T2>(scope, token),
                    Get<T3>(scope, token),
                    Get<T4>(scope, token)
                ),
            ct
        );

    private static Task<TResult> StartAsync<TResult>(
        IWaverlessUnitOfWork unit,
        Delegate work,
        Func<IServiceProvider, CancellationToken, Task<TResult>> bound,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(unit);
        ArgumentNullException.ThrowIfNull(work);
        return unit.RunAsync(bound, ct);
    }

    private static T Get<T>(IServiceProvider scope, CancellationToken token) =>
        (T)(typeof(T) == typeof(CancellationToken) ? token : scope.GetRequiredService(typeof(T)));

    private static async Task<bool> WithResultAsync(Task work)
    {
        await work;
        return true;
    }
}
