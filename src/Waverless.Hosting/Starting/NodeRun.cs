using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Cluster.Following;
using Waverless.Concurrency;
using Waverless.Diagnostics.Runs;
using Waverless.Hosting.Health;
using Waverless.Hosting.Joining;
using Waverless.Hosting.Views;
using Waverless.Nodes;

namespace Waverless.Hosting;

/// <summary>
/// Starts and stops the node together with its host. Events and timers are processed only after all
/// services of the host have started. On shutdown, running invocations can finish within the drain
/// timeout and are then cancelled. The store stays open for the services that stop later.
/// </summary>
internal sealed class NodeRun(
    Node node,
    NodeStart start,
    JoinCoordinator joins,
    DrainClock drain,
    HostStop stop,
    WorkflowProblems workflows,
    SettingsCheck settings,
    TimeProvider time,
    ILogger<NodeLifetime> logger,
    IServiceProvider services,
    IHostApplicationLifetime? lifetime = null
) : IDisposable
{
    private ITimer? _sampleTimer;
    private bool _isStopped;
    private CancellationTokenRegistration _started;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        CallerContext.Leave();
        drain.FitShutdownTimeout(services);
        node.Execution.Workflows.FailureObserver = services.GetService<NodeProbe>()?.WorkflowFailed;
        node.Workflows.StillFails = (run, home) => WorkflowReplay.StillFailsAsync(node, run, home);

        var replays = new ReplayCheck(node, node.Parts.Time);
        await start.OpenAsync(cancellationToken);
        if (DesignTime.IsOn(services))
        {
            return;
        }

        var step = TimeSpan.FromSeconds(RunLimits.StepSeconds);
        _sampleTimer = time.CreateTimer(_ => node.Runs.Tick(), null, step, step);
        node.Execution.Workflows.ObserveStuck(workflows.CountStuck);
        joins.Resume();
        if (lifetime is null)
        {
            OnStarted();
        }
        else
        {
            _started = lifetime.ApplicationStarted.Register(OnStarted);
        }

        // A host with a Startup class maps its endpoints after this service has started.
        void OnStarted()
        {
            node.StartEvents();
            replays.Start();
            new StuckWorkflowRetry(node, node.Parts.Time).Start();
            settings.CheckFeatures(node.Catalog);
        }
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        CallerContext.Leave();
        await joins.DisposeAsync();
        drain.Begin();

        // The node keeps starting work while it waits for its followers, so that work gets its own time.
        using var late =
            node.Cluster?.Leases?.Preloading is { } preloading
            && await preloading.PrepareStopAsync(
                drain.Fit(ShardPreloading.StopTimeout),
                cancellationToken
            )
                ? new CancellationTokenSource(drain.Duration, time)
                : null;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            late?.Token ?? drain.Expired,
            cancellationToken
        );
        try
        {
            await node.DrainAsync(either.Token);
        }
        finally
        {
            await stop.CloseLastAsync(CloseAsync, cancellationToken);
        }
    }

    private async Task CloseAsync(CancellationToken ct)
    {
        await node.StopAsync(ct);

        // Log only once. A test host stops its services twice.
        if (!Interlocked.Exchange(ref _isStopped, true))
        {
            Log.Stopped(logger);
        }
    }

    public void Dispose()
    {
        _started.Dispose();
        _sampleTimer?.Dispose();
    }
}
