using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Concurrency;

namespace Waverless.Hosting;

/// <summary>Postpones the closing of the store until all hosted services have stopped.</summary>
/// <remarks>
/// The host stops this service last, because it is registered first. The service has no dependencies, so the
/// order in which the host creates and disposes other services stays the same.
/// </remarks>
internal sealed class HostStop(IServiceProvider services) : IHostedLifecycleService
{
    private readonly ConcurrentQueue<Func<CancellationToken, Task>> _flushes = new();
    private volatile Func<CancellationToken, Task>? _close;

    // Stays false without a host, if the program calls only IHostedService.StopAsync.
    private volatile bool _isStopping;

    // Null unless the host stops its services concurrently.
    private IHostApplicationLifetime? _concurrent;

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<HostStop>();
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IHostedService, HostStop>(provider =>
                provider.GetRequiredService<HostStop>()
            )
        );
    }

    /// <summary>Runs a step after the last service has stopped, while the store is still open.</summary>
    public Task FlushLastAsync(Func<CancellationToken, Task> flush, CancellationToken ct)
    {
        _flushes.Enqueue(flush);
        return _isStopping ? Task.CompletedTask : flush(ct);
    }

    /// <summary>Runs a step after those of <see cref="FlushLastAsync"/>.</summary>
    public Task CloseLastAsync(Func<CancellationToken, Task> close, CancellationToken ct)
    {
        _close = close;
        return _isStopping ? Task.CompletedTask : close(ct);
    }

    // A host can be stopped again after it has disposed its services, so they are read now.
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _concurrent = HostSettings.StopsConcurrently(services)
            ? services.GetService<IHostApplicationLifetime>()
            : null;
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _isStopping = true;
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [SuppressMessage("Usage", "VSTHRD002", Justification = "The host's callback is synchronous.")]
    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (_concurrent is not { } lifetime)
        {
            return FinishAsync(cancellationToken);
        }

        // Other services can still be in StoppedAsync, and the only later step of the host is synchronous.
        lifetime.ApplicationStopped.Register(() =>
            FinishAsync(CancellationToken.None).GetAwaiter().GetResult()
        );
        return Task.CompletedTask;
    }

    private async Task FinishAsync(CancellationToken ct)
    {
        CallerContext.Leave();
        try
        {
            while (_flushes.TryDequeue(out var flush))
            {
                await flush(ct);
            }
        }
        finally
        {
            await (_close?.Invoke(ct) ?? Task.CompletedTask);
        }
    }
}
