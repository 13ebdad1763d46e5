using Waverless.Apps;
using Waverless.Hosting.Health;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Scheduling;

namespace Waverless.Hosting.Extending;

/// <summary>Protects the node from a custom runtime that throws or hangs.</summary>
internal sealed class GuardedRuntime(IFunctionRuntime inner, GuardParts parts, int threadsMax)
    : IFunctionRuntime,
        IOverdueSource
{
    /// <summary>Time limit for loading, starting, warming or trimming an app.</summary>
    /// <remarks>A runtime that claims no files can be from 1.0.0, which has no limit.</remarks>
    public TimeSpan LoadTimeout { get; init; } =
        inner.ArtifactFiles.Count > 0 ? TimeSpan.FromMinutes(2) : TimeSpan.FromDays(1);

    /// <summary>Time limit for draining an app after its last invocation, and for disposing it.</summary>
    public TimeSpan UnloadTimeout { get; init; } = TimeSpan.FromSeconds(5);

    public string Name { get; } = HostExtensions.CheckName(inner.Name, inner);

    public IReadOnlyCollection<string> ArtifactFiles { get; } = [.. inner.ArtifactFiles];

    public GuardParts Parts => parts;

    public int ThreadsMax => threadsMax;

    public OverdueRuns Overdue { get; } = new(parts.Time, parts.Logger);

    public FaultReport Faults { get; } = new(parts, HostWork.Runtime, inner.Name);

    public bool Recognizes(AppPackage package)
    {
        try
        {
            return inner.Recognizes(package);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Faults.Fail(
                $"Recognizes threw {e.GetType().Name} for app '{package.Manifest.Name}'.",
                e
            );
            return false;
        }
    }

    public async ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        // A wrapper of the runtime for .NET functions. These supervise themselves, and need the node's host.
        if (version.Package.Files.Count == 0)
        {
            return await inner.LoadAsync(version, ct);
        }

        var result = new TaskCompletionSource<ILoadedApp>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        try
        {
            await RunOrRejectAsync(
                version.App,
                nameof(LoadAsync),
                AppRejectionCode.ArtifactInvalid,
                LoadOrDiscardAsync,
                ct
            );
        }
        catch (Exception) when (!result.TrySetCanceled(CancellationToken.None))
        {
            // The load has completed just after the wait ended.
        }

        return await result.Task;

        async ValueTask LoadOrDiscardAsync(CancellationToken token)
        {
            var loaded =
                await inner.LoadAsync(version, token)
                ?? throw new InvalidOperationException("The result is null.");
            var app = new GuardedApp(loaded, version, this);
            if (
                !result.TrySetResult(
                    loaded is IWarmableApp warmable
                        ? new GuardedWarmableApp(app, warmable, Faults)
                        : app
                )
            )
            {
                await app.DisposeAsync();
            }
        }
    }

    /// <summary>Runs a step of a deployment, and converts any failure to a rejection.</summary>
    public async ValueTask RunOrRejectAsync(
        string app,
        string method,
        AppRejectionCode code,
        Func<CancellationToken, ValueTask> step,
        CancellationToken ct
    )
    {
        try
        {
            await RunAsync(step, LoadTimeout, ct);
        }
        catch (Exception e) when (e is not (AppRejectedException or OutOfMemoryException))
        {
            ct.ThrowIfCancellationRequested();
            throw new AppRejectedException(
                app,
                code,
                [$"{method} of the runtime '{Name}' failed with {e.GetType().Name}: {e.Message}"],
                e
            );
        }
    }

    /// <summary>Runs a method of the runtime, which may block its thread or ignore its token.</summary>
    /// <exception cref="TimeoutException">The method has not ended in time.</exception>
    public async ValueTask RunAsync(
        Func<CancellationToken, ValueTask> step,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        // The clock of a test host stands still or jumps, so it cannot limit real work.
        using var ending = new DeadlineSource(TimeProvider.System, parts.Logger);
        ending.Arm(Deadline.After(TimeProvider.System, timeout), ct);
        var token = ending.Token;
        try
        {
            await Task.Run(() => step(token).AsTask(), CancellationToken.None).WaitAsync(token);
        }
        catch (OperationCanceledException)
            when (token.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw new TimeoutException($"The method did not end within {timeout}.");
        }
    }
}
