using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Events;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scheduling.Loads;
using Waverless.Scheduling.Warming;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <content>Creates the components that have many dependencies.</content>
internal sealed partial class Node
{
    private AppWarming CreateWarming(NodeParts parts) =>
        new(
            Catalog,
            new LoadGauge(Catalog, Backlog, parts.Threads) { Usage = parts.Usage },
            new WarmMetrics(parts.Meters, parts.Labels),
            parts.Time,
            parts.Scheduler,
            Health,
            parts.Loggers.CreateLogger("Waverless.Scheduling")
        );

    private InvocationListeners CreateListeners()
    {
        var metrics = new InvocationMetrics(_parts.Meters, _parts.Time, _parts.Labels);
        metrics.Observe(Catalog);
        HistoryRecorder? recorder = null;
        InvocationHistory? history = null;
        if (_parts.History is { } store)
        {
            var queue = new HistoryQueue(
                store,
                _parts.Scheduler,
                new HistoryMetrics(_parts.Meters, store)
            )
            {
                Health = Health,
            };
            recorder = new HistoryRecorder(
                queue,
                Catalog,
                _parts.Settings.NodeId,
                _parts.Time,
                BootId
            );
            history = new InvocationHistory(store, queue);
        }

        return new InvocationListeners(Warming, metrics, _spans, _parts.Observer)
        {
            Runs = new RunStatistics(_parts.Time)
            {
                Process = _parts.ProcessLoad is { } measure
                    ? () => measure() with { Backlog = Backlog.All.Sum(app => app.Count) }
                    : null,
            },
            Workflows = new(_parts.Meters, _parts.Labels, _parts.Loggers),
            Recorder = recorder,
            History = history,
        };
    }

    private EventParts EventParts(ILogger logger)
    {
        var (engine, settings) = (_parts.Engine, _parts.Settings);
        return new EventParts
        {
            Engine = engine,
            Catalog = Catalog,
            Records = new EventRecords(
                engine,
                Catalog,
                _tasks,
                logger,
                mayHaveRun: Connection is not null
            ),
            Backlog = Backlog,
            Cascades = Cascades,
            Time = _parts.Time,
            Tasks = _tasks,
            Activity = _parts.Activity,
            Observer = _parts.Observer,
            Switch = new LaneSwitch(_tasks),
            Due = new DueQueue(_parts.Time),
            Parked = new ParkedEvents(settings.Events.ParkedMax),
            Bounds = settings.Events,
            Deferred = settings.Deferred,
            DeadLetters = settings.DeadLetters,
            Metrics = new EventMetrics(_parts.Meters, _parts.Labels),
            Jobs = _jobRecords,
            Logger = logger,
            Remote = Connection?.RemoteFunctions,
            Awaited = new AwaitedFunctions(settings.MissingFunctionTimeout, _parts.Time, logger),
            IsLocal = IsLocal,
            Stopping = _stopping.Token,
        };
    }

    private DeadlineParts DeadlineParts(EventParts events, IStorageEngine local) =>
        new()
        {
            IsLocal = IsLocal,
            IsServed = partition => Connection?.IsServed(partition) ?? true,
            Commits = _commits,
            Local = local,
            Catalog = Catalog,
            Backlog = Backlog,
            Events = Events,
            Records = events.Records,
            Remote = events.Remote,
            Tasks = _tasks,
            Time = _parts.Time,
            AlarmTime = _parts.AlarmTime ?? _parts.Time,
            Logger = _parts.Loggers.CreateLogger("Waverless.Timers"),
        };

    /// <summary>Called when the functions of an app or the owner of its data have changed.</summary>
    private void OnAppChanged(string app)
    {
        _timers.OnDeployed(app);
        CheckMissing();
    }

    private AppDeployer CreateDeployer() =>
        new(
            Catalog,
            new AppLoader(Catalog, _parts.Runtimes)
            {
                Schedulers = _parts.Schedulers,
                Logger = _parts.Loggers.CreateLogger<AppLoader>(),
            },
            _parts.Time,
            _parts.Settings.DrainTimeout,
            _parts.Threads,
            _parts.Loggers.CreateLogger<AppDeployer>(),
            app =>
            {
                OnAppChanged(app);

                // Resume the app's suspended functions, because the new version may have fixed
                // their failures.
                Events.Keeper.Suspended.Resume(app);
            }
        )
        {
            Metrics = new DeploymentMetrics(_parts.Meters),
            DataCheck = _layouts,
        };
}
