using System.Diagnostics;
using System.Diagnostics.Metrics;
using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Records the metrics of waiting and failed events, dead letters and timers.</summary>
internal sealed class EventMetrics
{
    private readonly MetricLabels _labels;
    private readonly Meter _meter;
    private readonly Counter<long> _failures;
    private readonly Counter<long> _absorbed;
    private readonly Counter<long> _unordered;
    private readonly Counter<long> _deadLetters;
    private readonly Counter<long> _removed;
    private readonly Counter<long> _overQuota;

    public EventMetrics(IMeterFactory meters, MetricLabels labels)
    {
        _labels = labels;
        _meter = meters.Create(WaverlessTelemetry.EventsMeterName);
        _failures = _meter.CreateCounter<long>(
            WaverlessTelemetry.EventFailures,
            "{attempt}",
            "Failed attempts to run events."
        );
        _absorbed = _meter.CreateCounter<long>(
            WaverlessTelemetry.EventsAbsorbed,
            "{event}",
            "Debounced events that a later event has replaced."
        );
        _unordered = _meter.CreateCounter<long>(
            WaverlessTelemetry.EventsUnordered,
            "{event}",
            "Messages with an ordering key that later messages can overtake."
        );
        _deadLetters = _meter.CreateCounter<long>(
            WaverlessTelemetry.DeadLettersAdded,
            "{event}",
            "Events that became dead letters."
        );
        _overQuota = _meter.CreateCounter<long>(
            WaverlessTelemetry.QuotaRejections,
            "{commit}",
            "Commits that a backlog quota has refused."
        );
        _removed = _meter.CreateCounter<long>(
            WaverlessTelemetry.DeadLettersRemoved,
            "{event}",
            "Dead letters and parked events that were removed."
        );
    }

    /// <summary>Registers gauges for the events and dead letters of a node.</summary>
    public void Observe(
        Backlog backlog,
        EventQueues queues,
        LongDrains drains,
        TimeProvider time,
        Func<IEnumerable<FunctionAddress>> overdue
    )
    {
        _meter.CreateObservableGauge(
            WaverlessTelemetry.EventBacklog,
            () => _labels.OfApps(backlog.All, Sum),
            "{event}",
            "Waiting and running events."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.DeadLetterCount,
            () =>
                _labels.OfApps(
                    queues.Keeper.Index.Depths().Select(item => (item.App, (long)item.Count)),
                    Sum
                ),
            "{event}",
            "Dead letters."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.DeadLetterAge,
            () =>
            {
                var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
                return _labels.OfApps(
                    queues
                        .Keeper.Index.Depths()
                        .Select(item => (item.App, Age(nowMs, item.OldestMs))),
                    Math.Max
                );
            },
            "s",
            "Age of the oldest dead letter."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.DeadLetterBytes,
            () =>
                _labels.OfApps(
                    queues.Keeper.Index.Depths().Select(item => (item.App, item.Bytes)),
                    Sum
                ),
            "By",
            "Size of the dead letters."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.SuspendedFunctions,
            () => _labels.OfApps(queues.Keeper.Suspended.Functions.Select(f => (f.App, 1L)), Sum),
            "{function}",
            "Functions that are suspended because there is no room for dead letters."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.OverdueRuns,
            () => _labels.OfApps(overdue().Select(function => (function.App, 1L)), Sum),
            "{invocation}",
            "Event invocations that are still running after their timeout."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.ParkedCount,
            () =>
                _labels.OfApps(queues.Parked.All.Select(item => (item.Id.Partition.App, 1L)), Sum),
            "{event}",
            "Parked events."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.EventAge,
            () =>
            {
                var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
                return _labels.OfApps(
                    CountsOf(queues).Select(app => (app.App, Age(nowMs, app.Counts.OldestMs))),
                    Math.Max
                );
            },
            "s",
            "Waiting time of the oldest event in memory."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.EventMemory,
            () => InMemory(queues),
            "{event}",
            "Events in memory."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.LaneBytes,
            () =>
                _labels.OfApps(
                    CountsOf(queues).Select(app => (app.App, app.Counts.Bytes)),
                    Math.Max
                ),
            "By",
            "Size of the largest in-memory event queue of any function and partition."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.LongDrains,
            () => new[] { State("running", drains.Running), State("waiting", drains.Waiting) },
            "{drain}",
            "Event loops of synchronous functions that are using or waiting for a thread."
        );
    }

    /// <summary>
    /// Registers gauges for timers, delayed messages and idempotency keys. Must be called after the
    /// store has been opened.
    /// </summary>
    public void ObserveDeferred(IStorageEngine engine)
    {
        if (engine.As<IDeferredWork>() is not { } work)
        {
            return;
        }

        _meter.CreateObservableGauge(
            WaverlessTelemetry.Timers,
            () => Deferred(engine, work, counts => counts.Timers),
            "{timer}",
            "Timers."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.Delayed,
            () => Deferred(engine, work, counts => counts.Messages),
            "{event}",
            "Delayed messages."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.IdempotencyKeys,
            () => Deferred(engine, work, counts => counts.Keys),
            "{key}",
            "Stored idempotency keys."
        );
        _meter.CreateObservableGauge(
            WaverlessTelemetry.Watches,
            () => work.Watches,
            "{watch}",
            "Active watches."
        );
    }

    public void Failed(FunctionAddress function, ErrorClass error) =>
        _failures.Add(1, Tags(function, error));

    public void Absorbed(FunctionAddress function, int count)
    {
        var labels = _labels.Function(function);
        _absorbed.Add(count, new("app", labels.App), new("function", labels.Function));
    }

    public void OverQuota(FunctionAddress function)
    {
        var labels = _labels.Function(function);
        _overQuota.Add(1, new TagList { { "app", labels.App }, { "function", labels.Function } });
    }

    public void DeadLettered(FunctionAddress function, ErrorClass error) =>
        _deadLetters.Add(1, Tags(function, error));

    /// <summary>Counts dead letters that were removed.</summary>
    /// <param name="app">App of the dead letters.</param>
    /// <param name="how">Reason for the removal: replayed, dropped or expired.</param>
    /// <param name="count">Number of dead letters.</param>
    public void Dropped(string app, string how, int count) =>
        _removed.Add(count, new TagList { { "app", _labels.App(app) }, { "how", how } });

    /// <summary>Counts an ordered message to an app that later messages can overtake.</summary>
    public void Unordered(string app) =>
        _unordered.Add(1, new TagList { { "app", _labels.App(app) } });

    private IEnumerable<Measurement<long>> InMemory(EventQueues queues)
    {
        var apps = CountsOf(queues);
        return States("ready", counts => counts.Ready)
            .Concat(States("postponed", counts => counts.Postponed))
            .Concat(States("delayed", counts => counts.Delayed));

        IEnumerable<Measurement<long>> States(string state, Func<LaneCounts, long> count) =>
            _labels
                .OfApps(apps.Select(app => (app.App, count(app.Counts))), Sum)
                .Select(app => new Measurement<long>(
                    app.Value,
                    [.. app.Tags, new KeyValuePair<string, object?>("state", state)]
                ));
    }

    /// <summary>
    /// Returns the highest value of <paramref name="count"/> among each app's partitions, because
    /// the limits apply per partition.
    /// </summary>
    private IEnumerable<Measurement<long>> Deferred(
        IStorageEngine engine,
        IDeferredWork work,
        Func<DeferredCounts, long> count
    ) =>
        _labels.OfApps(
            engine.Partitions.Select(partition =>
                (partition.App, count(work.DeferredIn(partition)))
            ),
            Math.Max
        );

    private static (string App, LaneCounts Counts)[] CountsOf(EventQueues queues) =>
        [
            .. from inbox in queues.Inboxes
            from lane in inbox.Lanes
            select (inbox.Id.App, lane.Counts()),
        ];

    private static long Sum(long one, long other) => one + other;

    private static double Age(long nowMs, long sinceMs) =>
        sinceMs == 0 ? 0 : Math.Max(0, nowMs - sinceMs) / 1_000.0;

    private static Measurement<int> State(string state, int count) =>
        new(count, new KeyValuePair<string, object?>("state", state));

    private TagList Tags(FunctionAddress function, ErrorClass error)
    {
        var labels = _labels.Function(function);
        return new()
        {
            { "app", labels.App },
            { "function", labels.Function },
            { "error", ErrorClasses.Name(error) },
        };
    }
}
