using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Debouncing;

/// <summary>
/// Merges the debounced events of one function in one partition, and moves them to the lane when they are
/// due. Thread-safe. The memory does not depend on the number of waiting keys.
/// </summary>
/// <remarks>
/// Senders only append events, and one loop makes all other changes, so no commits conflict. The loop avoids
/// reads that find nothing, because such reads scan the tombstones of the absorbed events.
/// The loops of a renamed function's names alternate, and merge under the name that has a key's slot.
/// </remarks>
internal sealed class Debouncer(
    OwnedPartition partition,
    string function,
    EventParts parts,
    Action wakeAll
) : IDisposable
{
    private static readonly WorkKind Work = new(
        "debounce",
        "Debouncing the events of",
        "The events are delayed and use space."
    );

    private const int ArrivalsPerCommit = 4_096;
    private const int ReleasesPerCommit = 256;

    private static readonly EventPosition FirstArrival = new(HeldEvent.ArrivalMs, 0, 0, 0);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan OwnershipPollInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly DebounceStore _store = new(parts.Engine, partition.Id, function);
    private readonly string _subject = $"'{function}' in {partition.Id}";

    // Events that run with a replacement, which stays stored for a run after a crash.
    private readonly HashSet<EventPosition> _running = [];
    private List<EventPosition> _ended = [];
    private List<Claim> _claims = [];

    // Number of arrivals since the current round began, and the revision of the first of them.
    private long _arrivals;
    private ulong _firstCounted;
    private ulong _lastRevision;

    // No quiet period ends before this time.
    private long _nextDueMs = long.MaxValue;
    private ITimer? _timer;
    private bool _isLooping;
    private bool _hasWork;
    private bool _disposed;

    // Only the loop uses these fields.
    private EventPosition _mergedThrough = FirstArrival;
    private bool _isRecovered;
    private bool _awaitsOtherName;
    private string? _keyName;
    private PartitionKeySource? _keySource;
    private bool _hasWarned;

    private bool IsStopped => partition.IsStopped;

    /// <summary>The other current and former names of the function.</summary>
    public IEnumerable<string> OtherNames =>
        parts.Catalog.Current.Apps.GetValueOrDefault(partition.Id.App)?.OtherNamesOf(function)
        ?? [];

    /// <summary>Called when a held event has been committed.</summary>
    public void Committed(EventPosition position)
    {
        lock (_lock)
        {
            _lastRevision = Math.Max(_lastRevision, position.Revision);
            _firstCounted = _arrivals == 0 ? position.Revision : _firstCounted;
            _arrivals += position.DueMs == HeldEvent.ArrivalMs ? 1 : 0;
            NoteDue(position);
        }

        Wake();
    }

    /// <summary>Called when a commit has removed a ready event of the partition.</summary>
    public void Ended(EventPosition position)
    {
        lock (_lock)
        {
            if (!_running.Remove(position))
            {
                return;
            }

            _ended.Add(position);
        }

        Wake();
    }

    /// <summary>
    /// Gives events that are about to run their last records, and stops merging into these events. Returns
    /// false if the events cannot run yet.
    /// </summary>
    public ValueTask<bool> ClaimAsync(List<PendingEvent> events)
    {
        var claim = new Claim(events, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lock)
        {
            _claims.Add(claim);
            _lastRevision = Math.Max(_lastRevision, events.Max(one => one.Position.Revision));
        }

        Wake();
        return new(claim.Result.Task);
    }

    public void Wake()
    {
        lock (_lock)
        {
            _hasWork = true;
            if (_isLooping)
            {
                return;
            }

            _isLooping = true;
        }

        parts.Tasks.Start(LoopAsync);
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _timer?.Dispose();
        }
    }

    private Task<bool> LoopAsync() =>
        new BackgroundLoop(parts.Tasks.Delays, RetryDelay)
        {
            Work = (parts.Tasks.Health, Work, _subject),
        }.RunAsync(TryRoundAsync);

    private async ValueTask<Round> TryRoundAsync()
    {
        if (TakeClaims() is not { } claims)
        {
            return Round.Done;
        }

        var round = Round.Again;
        try
        {
            if (!IsStopped && !partition.IsHeld)
            {
                await RunRoundAsync(claims);
            }
        }
        catch (Exception error)
        {
            _isRecovered = false;
            WakeIn(OwnershipPollInterval);
            if (!IsStopped && parts.IsLocal(partition.Id))
            {
                round = Round.Failed(error.Message);
                Wake();
            }
        }

        claims.ForEach(claim => claim.Result.TrySetResult(false));
        await Task.Yield();
        return round;
    }

    /// <summary>Begins a round. Returns null if the loop must end.</summary>
    private List<Claim>? TakeClaims()
    {
        lock (_lock)
        {
            (_isLooping, _hasWork) = (_hasWork, false);
            return _isLooping ? Interlocked.Exchange(ref _claims, []) : null;
        }
    }

    private async Task RunRoundAsync(List<Claim> claims)
    {
        // The time is read first, so that every earlier arrival can extend its quiet period.
        var nowMs = parts.NowMs;
        long arrivals;
        long? dueMs = null;
        List<EventPosition> ended;
        lock (_lock)
        {
            (arrivals, _arrivals) = (
                _isRecovered && !_awaitsOtherName ? _arrivals : long.MaxValue,
                0
            );
            (ended, _ended) = (_ended, []);
            if (!_isRecovered || _nextDueMs <= nowMs)
            {
                (dueMs, _nextDueMs) = (_isRecovered ? _nextDueMs : 0, long.MaxValue);
            }
        }

        if (parts.Engine is IEarlyEvents { AnnouncesEarly: true } early)
        {
            await early.ConfirmAsync(
                partition.Id,
                Volatile.Read(ref _lastRevision),
                partition.Ownership.Token
            );
        }

        await ReleaseOutdatedAsync();
        await MergeAsync(arrivals);
        await SettleAsync(claims, ended);
        if (dueMs is { } fromMs)
        {
            await ReleaseAsync(fromMs, nowMs);
        }

        if (!_isRecovered)
        {
            await RecoverAsync();
        }

        if (Volatile.Read(ref _nextDueMs) is < long.MaxValue and var nextMs)
        {
            WakeIn(TimeSpan.FromMilliseconds(Math.Clamp(nextMs - parts.NowMs, 0, int.MaxValue)));
        }
    }

    private async Task MergeAsync(long arrivals)
    {
        var others = OtherNames
            .Select(name => new DebounceStore(parts.Engine, partition.Id, name))
            .ToList();
        _awaitsOtherName = false;
        while (arrivals > 0)
        {
            var read = await _store.ReadAsync(
                _mergedThrough,
                (int)Math.Min(arrivals, ArrivalsPerCommit)
            );
            var page = read.TakeWhile(one => one.Position.DueMs == HeldEvent.ArrivalMs).ToList();
            foreach (var other in others)
            {
                if (
                    await other.ReadAsync(FirstArrival, 1)
                    is [{ Position: { DueMs: HeldEvent.ArrivalMs } first }]
                )
                {
                    _awaitsOtherName |=
                        page.RemoveAll(one => CommitOrder.Of(first) < CommitOrder.Of(one.Position))
                        > 0;
                }
            }

            if (page.Count == 0)
            {
                return;
            }

            var (commit, absorbed) = (CommitFor(page[0].Position), 0);
            page.ForEach(one => _store.Remove(commit, one.Position));
            foreach (var events in Decode(page).GroupBy(one => DebounceStore.KeyOf(one.Record)))
            {
                WarnIf(_keySource is not null && events.First().HasOtherKeyThan(_keySource));
                var store = _store;
                foreach (var other in others)
                {
                    store = await other.HasSlotAsync(events.First().Record) ? other : store;
                }

                absorbed += await store.MergeAsync(commit, [.. events], parts.NowMs);
            }

            await CommitAsync(commit);
            parts.Metrics.Absorbed(new FunctionAddress(partition.Id.App, function), absorbed);
            _mergedThrough = page[^1].Position;
            arrivals -= page.Count;
            if (others.Count > 0)
            {
                wakeAll();
            }

            lock (_lock)
            {
                // The next round covers the rest. Otherwise, a busy sender could prolong a recovery forever.
                arrivals = _arrivals > 0 && _mergedThrough.Revision >= _firstCounted ? 0 : arrivals;
            }
        }
    }

    private async Task SettleAsync(List<Claim> claims, List<EventPosition> ended)
    {
        var commit = new Commit();
        var all = claims
            .SelectMany(claim => claim.Events)
            .ToLookup(one => HeldEvent.IsDebounced(one.Record));
        foreach (var later in all[false].Reverse().DistinctBy(one => one.OrderingKey))
        {
            await _store.SupersedeAsync(commit, later);
        }

        await CommitAsync(commit);
        (commit, var starting) = (new Commit(), all[true]);
        foreach (var pending in starting)
        {
            await _store.CloseAsync(commit, pending);
        }

        foreach (var position in ended)
        {
            await _store.RemoveReplacementAsync(commit, position);
        }

        await CommitAsync(commit);
        foreach (var pending in starting)
        {
            if (await _store.FindReplacementAsync(pending) is { } record)
            {
                pending.Record = record;
                pending.IsMerged = true;
                lock (_lock)
                {
                    _running.Add(pending.Position);
                }
            }
        }

        claims.ForEach(claim => claim.Result.SetResult(true));
    }

    /// <summary>Releases one page of due events, and finds the next due time.</summary>
    private async Task ReleaseAsync(long fromMs, long nowMs)
    {
        var page = await _store.ReadAsync(
            new(HeldEvent.QuietOffsetMs + fromMs, 0, 0, 0),
            ReleasesPerCommit
        );
        var due = page.TakeWhile(one => one.Position.DueMs - HeldEvent.QuietOffsetMs <= nowMs)
            .ToList();
        if (due.Count > 0)
        {
            var commit = new Commit();
            foreach (var quiet in Decode(due))
            {
                await _store.ReleaseAsync(commit, quiet);
            }

            await CommitAsync(commit);
        }

        if (page.Count > 0)
        {
            lock (_lock)
            {
                NoteDue(page[Math.Min(due.Count, page.Count - 1)].Position);
                _hasWork |= due.Count == page.Count;
            }
        }
    }

    /// <summary>
    /// Releases the messages that later ones would not replace, because <c>PartitionBy</c> has changed.
    /// </summary>
    private async Task ReleaseOutdatedAsync()
    {
        if (
            !parts.Catalog.Current.TryFind(partition.Id.App, function, out var found)
            || found.App is not { Partitions.IsKeyed: true, Manifest.IsKeyed: true }
            || _keyName == (found.Manifest.PartitionBy?.Name ?? "")
        )
        {
            return;
        }

        var source = _keySource = found.Manifest.PartitionBy;
        if (await _store.ChangeKeyNameAsync(source?.Name ?? "") is { } change)
        {
            var after = new EventPosition(HeldEvent.QuietOffsetMs, 0, 0, 0);
            while (await _store.ReadAsync(after, ReleasesPerCommit) is [.., var last] page)
            {
                var commit = new Commit();
                foreach (var quiet in Decode(page).Where(one => one.HasOtherKeyThan(source)))
                {
                    WarnIf(isOutdated: true);
                    await _store.ReleaseAsync(commit, quiet);
                }

                await CommitAsync(commit);
                after = last.Position;
            }

            WarnIf(await _store.HasOutdatedAsync(source));
            await CommitAsync(change);
        }

        _keyName = source?.Name ?? "";
    }

    private void WarnIf(bool isOutdated)
    {
        if (isOutdated && !_hasWarned)
        {
            _hasWarned = true;
            DebounceLog.DebounceKeyChanged(parts.Logger, new(partition.Id.App, function));
        }
    }

    private async Task RecoverAsync()
    {
        await foreach (var position in _store.FindEndedAsync())
        {
            var commit = new Commit();
            await _store.RecoverAsync(commit, position);
            await CommitAsync(commit);
        }

        _isRecovered = true;
    }

    private IEnumerable<HeldEvent> Decode(IEnumerable<StoredEvent> page) =>
        page.Select(stored => new HeldEvent(
            stored.Position,
            EventRecord.Decode(stored.Record.Span)
                ?? throw new InvalidDataException(
                    UnreadableEvents.Describe(partition.Id, function, stored.Position)
                )
        ));

    /// <summary>Begins a commit that fails if an attempt with an unknown result has taken effect.</summary>
    private Commit CommitFor(EventPosition first)
    {
        var commit = new Commit();
        commit.RequireEvent(Encoding.UTF8.GetBytes(function), EventState.Delayed, first);
        return commit;
    }

    private async ValueTask CommitAsync(Commit commit)
    {
        commit.Ownership = partition.Ownership;
        if (commit.OperationCount == 0)
        {
            return;
        }

        commit.Stamp(default, parts.NowMs, parts.Catalog.Current.Version);
        if (
            await parts.Engine.CommitAsync(partition.Id, commit, default) is
            { IsCommitted: false } result
        )
        {
            throw new StorageException(
                StorageError.Unavailable,
                result.Reason ?? $"{result.Status}"
            );
        }
    }

    private void NoteDue(EventPosition position)
    {
        if (position.DueMs >= HeldEvent.QuietOffsetMs)
        {
            _nextDueMs = Math.Min(_nextDueMs, position.DueMs - HeldEvent.QuietOffsetMs);
        }
    }

    private void WakeIn(TimeSpan delay)
    {
        lock (_lock)
        {
            if (!_disposed && !IsStopped)
            {
                (_timer ??= parts.Tasks.CreateTimer(Wake)).Change(delay, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private sealed record Claim(List<PendingEvent> Events, TaskCompletionSource<bool> Result);
}
