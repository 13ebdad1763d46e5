using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <content>Creates the dependencies of events and timers.</content>
internal sealed partial class Node
{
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
            Tasks = _tasks,
            Time = _parts.Time,
            Alarms = _parts.Alarms ?? _parts.Time,
            Logger = _parts.Loggers.CreateLogger("Waverless.Timers"),
        };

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
                _timers.Deployed(app);
                CheckMissing();

                // Resume the app's suspended functions, because the new version may have fixed
                // their failures.
                Events.Keeper.Suspended.Resume(app);
            }
        )
        {
            Metrics = new DeploymentMetrics(_parts.Meters),
            Data = _layouts,
        };
}
