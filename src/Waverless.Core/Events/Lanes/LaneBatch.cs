using Waverless.Apps;
using Waverless.Kv.Messages;
using Waverless.Runtime;

namespace Waverless.Events;

/// <summary>
/// Collects events into batches for a function with the <c>batch</c> setting. A batch runs when it
/// is full or when its maximum delay has elapsed. Not thread-safe: callers must hold the lock of
/// the <see cref="FunctionLane"/>.
/// </summary>
internal sealed class LaneBatch(FunctionLane lane, EventParts parts, LaneQueue queue) : IDisposable
{
    // A reference to the snapshot would keep removed apps in memory while the lane is idle.
    private ulong _catalogVersion;
    private FunctionBatch? _batch;
    private DeployedFunction? _keyed;
    private bool _hasElapsed;
    private bool _isWaiting;
    private ITimer? _timer;

    /// <summary>
    /// Whether the collected events may run now. If events must still wait for their batch to fill,
    /// reading this property starts the batch timer.
    /// </summary>
    public bool IsOpen
    {
        get
        {
            if (Batch is not { } batch || batch.Within == TimeSpan.Zero)
            {
                return true;
            }

            // Skip the batch delay if a queued event already holds its ordering key. Delaying that
            // event would block all later events with the same key.
            if (_hasElapsed || queue.NextCount > 0 || queue.ReadyCount >= batch.Events)
            {
                return true;
            }

            if (queue.ReadyCount > 0 && !_isWaiting)
            {
                _isWaiting = true;
                _timer ??= parts.Tasks.CreateTimer(lane.CloseBatch);
                _timer.Change(batch.Within, Timeout.InfiniteTimeSpan);
            }

            return false;
        }
    }

    private FunctionBatch? Batch
    {
        get
        {
            var current = parts.Catalog.Current;
            if (_catalogVersion != current.Version)
            {
                _catalogVersion = current.Version;
                _batch =
                    current.TryFind(lane.Inbox.Id.App, lane.Function, out var function)
                    && function.App.Traits.SupportedSettings.HasFlag(RuntimeSettings.Batch)
                        ? function.Manifest.Batch
                        : null;
                _keyed = function is { App.Manifest.IsKeyed: true } ? function : null;
            }

            return _batch;
        }
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>
    /// Stops waiting for the batch to fill, so that the events collected so far can run.
    /// </summary>
    public void Close() => (_hasElapsed, _isWaiting) = (queue.ReadyCount > 0, false);

    /// <summary>
    /// Returns the batch of events that starts with the given event. Null if the event runs alone.
    /// </summary>
    public List<PendingEvent>? Fill(PendingEvent first, bool onlyHeld)
    {
        if (Batch is not { } batch)
        {
            return null;
        }

        var events = new List<PendingEvent>(Math.Min(batch.Events, queue.Count + 1)) { first };
        first.BatchFilter = _keyed is null ? null : HasKeyOf(_keyed, first.Record);
        queue.FillBatch(events, batch.Events, onlyHeld);

        // The events of other partition keys have waited too, and must not wait again for each key.
        _hasElapsed = _keyed is not null && events.Count < batch.Events && queue.ReadyCount > 0;
        return events;
    }

    private static Func<EventRecord, bool> HasKeyOf(DeployedFunction function, EventRecord first)
    {
        var key = WorkKeys.Of(function, first);
        return other => WorkKeys.Of(function, other) == key;
    }
}
