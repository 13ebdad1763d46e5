using Waverless.Apps;
using Waverless.Kv.Messages;
using Waverless.Runtime;

namespace Waverless.Events;

/// <summary>
/// Collects events into batches for a function with the <c>batch</c> setting. A batch runs when it
/// is full or when its maximum delay has elapsed. Not thread-safe.
/// </summary>
internal sealed class LaneBatch(
    FunctionAddress address,
    EventParts parts,
    StartPolicy policy,
    LaneIndex index,
    LaneQueue queue,
    PostponedEvents postponed,
    Action windowElapsed
) : IDisposable
{
    /// <summary>Size that a batch can reach even if other runs have used up the node's memory.</summary>
    private const int BytesMin = 64 * 1024;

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

            if (_hasElapsed || queue.BatchSkips > 0 || queue.AvailableCount >= batch.Events)
            {
                return true;
            }

            if (queue.AvailableCount > 0 && !_isWaiting)
            {
                _isWaiting = true;
                _timer ??= parts.Tasks.CreateTimer(windowElapsed);
                _timer.Change(batch.Within, Timeout.InfiniteTimeSpan);
            }

            return false;
        }
    }

    public bool IsEnabled => Batch is not null;

    private FunctionBatch? Batch
    {
        get
        {
            var current = parts.Catalog.Current;
            if (_catalogVersion != current.Version)
            {
                _catalogVersion = current.Version;
                if (
                    current.TryFind(address.App, address.Function, out var function)
                    && function.App.Traits.SupportedSettings.HasFlag(RuntimeSettings.Batch)
                )
                {
                    _batch = function.Manifest.Batch;
                }
                else
                {
                    _batch = address.Function == KeySet.Lane ? KeySet.Batch : null;
                }

                _keyed = function is { App.Manifest.IsKeyed: true } ? function : null;
            }

            return _batch;
        }
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>Ends the wait for further events, after the timer has fired.</summary>
    public void EndWindow()
    {
        _hasElapsed = queue.AvailableCount > 0;
        _isWaiting = false;
    }

    /// <summary>Returns the batch that starts with an event. Null if the function has no batches.</summary>
    public List<PendingEvent>? Fill(PendingEvent first) =>
        Batch is { } batch ? Fill(first, batch) : null;

    private List<PendingEvent> Fill(PendingEvent first, FunctionBatch batch)
    {
        var events = new List<PendingEvent>(Math.Min(batch.Events, queue.Count + 1)) { first };
        var canJoin = FilterFor(first);
        var bytes = (long)first.StoredBytes;
        var bytesMax = Math.Min(
            parts.Bounds.LaneBytesMax,
            Math.Max(BytesMin, parts.Memory.RunBytes / 2)
        );
        var followers = new PriorityQueue<PendingEvent, CommitOrder>();
        AddFollower(first);
        foreach (var share in SharesFor(first).TakeWhile(_ => HasRoom()))
        {
            while (HasRoom() && TakeNext(share) is { } next)
            {
                next.Permit = first.Permit;
                bytes += next.StoredBytes;
                events.Add(next);
                AddFollower(next);
            }
        }

        // The events of other keys have waited too, and must not wait again for each key.
        var hasKeys =
            _keyed is not null || SharedContextOf(first) != default || index.Room.ShareCount > 1;
        _hasElapsed = hasKeys && events.Count < batch.Events && queue.AvailableCount > 0;
        queue.BatchSkips = Math.Clamp(
            queue.BatchSkips - events.Count(pending => !pending.FollowsSameKey),
            0,
            queue.AvailableCount
        );
        return events;

        bool HasRoom() => events.Count < batch.Events && bytes < bytesMax;

        void AddFollower(PendingEvent pending)
        {
            if (queue.NextOf(pending.Chain) is { } next && canJoin(next))
            {
                followers.Enqueue(next, next.Order);
            }
        }

        PendingEvent? TakeNext(LaneShare share)
        {
            if (
                share.ReadyCount > 0
                && postponed.Allows(share)
                && canJoin(share.First)
                && !(followers.TryPeek(out _, out var order) && order < share.First.Order)
            )
            {
                return queue.Take(share);
            }

            if (followers.TryDequeue(out var follower, out _))
            {
                queue.TakeFollower(follower.Chain!);
            }

            return follower;
        }
    }

    /// <summary>
    /// Returns whether only partition keys, which the app does not declare, separate events.
    /// </summary>
    private bool CanMix(PendingEvent pending) =>
        _keyed is null
        && !policy.HasLimits
        && !pending.Record.Context.HasNamedKey
        && !policy.IsKeyPaused(pending.Record.FairnessKey);

    private IEnumerable<LaneShare> SharesFor(PendingEvent first)
    {
        if (first.RunsAlone)
        {
            return [first.Share!];
        }

        var others = CanMix(first)
            ? index.Bands.SelectMany(band => band.Shares.Values)
            : index.Bands.Select(band => band.ShareOf(first)).OfType<LaneShare>();
        return others.Prepend(first.Share!);
    }

    private Func<PendingEvent, bool> FilterFor(PendingEvent first)
    {
        var canMix = CanMix(first);
        var key = PartitionKeyOf(first);
        return other =>
            first.SharesBatch(other)
            && (other.Share!.Account == first.Share!.Account || (canMix && CanMix(other)))
            && Equals(PartitionKeyOf(other), key)
            && SharedContextOf(other) == SharedContextOf(first);
    }

    /// <summary>Returns the declared partition key, or the event itself if its key is only on disk.</summary>
    private object? PartitionKeyOf(PendingEvent pending)
    {
        if (_keyed is null)
        {
            return null;
        }

        return pending is { LacksPayload: true, Record.Kind: EventKind.Message or EventKind.Timer }
            ? pending.Record.PartitionKey ?? (object)pending
            : WorkKeys.Of(_keyed, pending.Record);
    }

    // A batch has one tenant, one service scope and one culture.
    private (string?, string?, string?) SharedContextOf(PendingEvent pending) =>
        pending.Record.Context.Baggage is { IsEmpty: false } baggage
        && !ReferenceEquals(_batch, KeySet.Batch)
            ? (baggage.Tenant, baggage.Scoped, baggage[BaggageTag.Culture])
            : default;
}
