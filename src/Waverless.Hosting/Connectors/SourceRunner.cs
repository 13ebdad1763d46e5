using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Waverless.Concurrency;
using Waverless.Hosting.Cluster;
using Waverless.Nodes;
using Waverless.Storage;

namespace Waverless.Hosting.Connectors;

/// <summary>Runs each source while its function can take messages, and restarts it after failures.</summary>
internal sealed class SourceRunner(NodeSource nodes, IServiceProvider services) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AbortDelay = TimeSpan.FromSeconds(3);

    private readonly TaskCompletionSource _opened = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly List<Connector> _sources =
        DesignTime.IsOn(services) || services.GetService<IConnectorReplacement>() is not null
            ? []
            : [.. services.GetServices<Connector>().Where(one => !one.IsSink)];

    private Node Node => nodes.Node;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        var options = services.GetRequiredService<IOptions<WaverlessOptions>>().Value;
        var isDurable =
            services.GetService<ISharedDatabase>() is not null
            || options is { Durability: StorageDurability.Disk, DataFolder: not null };
        if (_sources is [var first, ..] && !isDurable)
        {
            throw new InvalidOperationException(
                $"The source '{first.Name}' acknowledges messages that a power failure could lose. Call "
                    + "UsePostgres(), or use a data folder with 'Waverless:Durability' set to 'Disk'. In a "
                    + "test, call AddWaverlessTesting()."
            );
        }

        // A source that cannot be created fails the start.
        _sources.ForEach(source => services.GetRequiredKeyedService<IMessageSource>(source));
        services.GetRequiredService<DeferredStart>().WhenOpen(() => _opened.TrySetResult());
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await _opened
            .Task.WaitAsync(stoppingToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stoppingToken.IsCancellationRequested)
        {
            await Task.WhenAll(_sources.Select(source => RunAsync(source, stoppingToken)));
        }
    }

    private bool IsHeld(Connector source) =>
        !Node.IsReady || Node.Events.IsHeld || Node.Foundation.Rules.IsPaused(source.Function);

    private async Task RunAsync(Connector connector, CancellationToken stopping)
    {
        var source = services.GetRequiredKeyedService<IMessageSource>(connector);
        var inbox = new SourceInbox(connector, services);
        await new BackgroundLoop(TimeProvider.System, RestartDelay, stopping).RunAsync(async () =>
        {
            if (IsHeld(connector))
            {
                inbox.Health.Hold();
                return Round.After(PollInterval);
            }

            var failure =
                inbox.FindObstacle() ?? await RunUntilHeldAsync(source, inbox, connector, stopping);
            if (failure is null)
            {
                return Round.Again;
            }

            inbox.ReportFailure(failure);
            return Round.Retry;
        });
    }

    /// <summary>Returns why the source has ended by itself. Null if it was told to.</summary>
    private async Task<string?> RunUntilHeldAsync(
        IMessageSource source,
        SourceInbox inbox,
        Connector connector,
        CancellationToken stopping
    )
    {
        using var run = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var aborted = new CancellationTokenSource();
        using var watch = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        (inbox.Aborted, inbox.IsClosing) = (aborted.Token, false);
        var watching = CancelWhenHeldAsync();
        try
        {
            await source.RunAsync(inbox, run.Token);
            return run.IsCancellationRequested ? null : "It has returned without being cancelled.";
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return run.IsCancellationRequested ? null : failure.Message;
        }
        finally
        {
            await watch.CancelAsync();
            await watching;
            await aborted.CancelAsync();
        }

        async Task CancelWhenHeldAsync()
        {
            var loop = new BackgroundLoop(TimeProvider.System, PollInterval, watch.Token);
            await loop.RunAsync(() =>
            {
                inbox.Health.Continue();
                return new(IsHeld(connector) ? Round.Done : Round.Later);
            });
            await run.CancelAsync();

            // A node that is not ready must leave its messages to the other nodes.
            await loop.RunAsync(() => new(Node.IsReady ? Round.Later : Round.Done));
            inbox.IsClosing = true;
            aborted.CancelAfter(AbortDelay);
        }
    }
}
