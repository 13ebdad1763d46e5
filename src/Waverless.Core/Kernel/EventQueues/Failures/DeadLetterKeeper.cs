using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Counts the dead letters of a node, and suspends functions when the dead letters of their app reach
/// the size limit. Deletes old dead letters only if the operator has set a retention time.
/// Only one operation at a time changes dead letters.
/// </summary>
internal sealed class DeadLetterKeeper : IDisposable
{
    private const int PageMax = 256;
    private const int PerCommitMax = 256;

    /// <summary>Minimum time between two checks for expired dead letters.</summary>
    private static readonly TimeSpan MinCheckInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxCheckInterval = TimeSpan.FromDays(20);

    private readonly EventParts _parts;
    private readonly ITimer _timer;
    private readonly Gate _changeGate = new(concurrency: 1, queueMax: int.MaxValue);
    private int _isArmed;

    public DeadLetterKeeper(EventParts parts)
    {
        _parts = parts;
        Suspended = new SuspendedLanes(parts.Backlog);
        _timer = parts.Time.CreateTimer(
            static state => ((DeadLetterKeeper)state!).Expire(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Functions whose events wait until their app has room for dead letters.</summary>
    public SuspendedLanes Suspended { get; }

    /// <summary>Index of the dead letters on this node.</summary>
    public DeadLetterIndex Index { get; } = new();

    /// <summary>
    /// Adds a dead letter. Suspends <paramref name="lane"/> if the app has reached its size limit for
    /// dead letters. Does not block, so it is safe to call during a commit.
    /// </summary>
    public void Add(FunctionLane lane, DeadLetterId id, EventRecord record)
    {
        var letter = new DeadLetter(id, record, IsParked: false);
        Index.Add(id, letter.FailedMs, record.EncodedBytes);
        _parts.Metrics.DeadLettered(id.Address, letter.Error);
        var app = id.Partition.App;
        if (!HasRoom(app) && Suspended.Suspend(lane))
        {
            Log.FunctionSuspended(_parts.Logger, lane.Address, app, Index.BytesOf(app));
            ResumeIfRoom(app);
        }

        Arm();
    }

    /// <summary>Removes dead letters from the index after they were replayed or deleted.</summary>
    public void Removed(IReadOnlyList<DeadLetterId> letters)
    {
        foreach (var id in letters)
        {
            Index.Remove(id);
        }

        foreach (var app in letters.Select(id => id.Partition.App).Distinct())
        {
            ResumeIfRoom(app);
        }
    }

    /// <summary>Adds the stored dead letters of the given partitions to the index.</summary>
    public async Task LoadAsync(IReadOnlyCollection<PartitionId> partitions)
    {
        using var locked = await LockAsync(CancellationToken.None);
        foreach (var partition in partitions)
        {
            await new BackgroundLoop(
                _parts.Tasks,
                MinCheckInterval,
                QueueWork.DeadLetterRead,
                partition
            )
            {
                While = () => _parts.IsLocal(partition),
                IsTransient = failure => failure is StorageException,
            }.RetryAsync(() => IndexAsync(partition));
        }

        // Set the expiry timer again, because the loaded dead letters may expire before it fires.
        Interlocked.Exchange(ref _isArmed, 0);
        Arm();
    }

    /// <summary>Reads the dead letters of a function after a position.</summary>
    public async IAsyncEnumerable<DeadLetter> ReadAsync(
        PartitionId partition,
        string function,
        EventPosition after
    )
    {
        var query = new EventQuery(function, EventState.Dead);
        while (!_parts.Tasks.IsStopping)
        {
            var page = await _parts.Engine.ReadEventsAsync(
                partition,
                query,
                after,
                PageMax,
                CancellationToken.None
            );
            foreach (var item in page)
            {
                yield return DeadLetter.Of(partition, function, item);
            }

            if (query.IsLast(page, PageMax))
            {
                yield break;
            }

            after = page[^1].Position;
        }
    }

    /// <summary>
    /// Acquires the lock for changing dead letters. Dispose the result to release the lock.
    /// </summary>
    public async ValueTask<IDisposable> LockAsync(CancellationToken ct)
    {
        await _changeGate.EnterAsync(ct);
        return new LockReleaser(_changeGate);
    }

    /// <summary>
    /// Deletes dead letters and returns the number of deleted ones. Stops at the first commit that
    /// fails.
    /// </summary>
    public async ValueTask<int> RemoveAsync(IReadOnlyList<DeadLetterId> letters)
    {
        var removed = 0;
        foreach (var ofPartition in letters.GroupBy(letter => letter.Partition))
        {
            foreach (var chunk in ofPartition.Chunk(PerCommitMax))
            {
                var commit = new Commit();
                foreach (var id in chunk)
                {
                    var function = System.Text.Encoding.UTF8.GetBytes(id.Function);
                    commit.Complete(function, EventState.Dead, id.Position);
                }

                if (!await _parts.Records.CommitAsync(ofPartition.Key, commit))
                {
                    return removed;
                }

                removed += chunk.Length;
                Removed(chunk);
            }
        }

        return removed;
    }

    public void Dispose() => _timer.Dispose();

    private async Task IndexAsync(PartitionId partition)
    {
        var functions = await _parts.Engine.ReadEventFunctionsAsync(
            partition,
            EventState.Dead,
            CancellationToken.None
        );
        foreach (var function in functions)
        {
            await foreach (var letter in ReadAsync(partition, function, default))
            {
                if (letter.IsUnreadable)
                {
                    // The age is unknown, so the dead letter must not expire.
                    _parts.Records.ReportUnreadable(
                        partition,
                        new(function, EventState.Dead),
                        letter.Id.Position
                    );
                    continue;
                }

                Index.Add(letter.Id, letter.FailedMs, letter.Record.EncodedBytes);
            }
        }
    }

    private bool HasRoom(string app) => Index.BytesOf(app) < _parts.DeadLetters.PerAppBytesMax;

    private void ResumeIfRoom(string app)
    {
        if (HasRoom(app))
        {
            Suspended.Resume(app);
        }
    }

    private void Expire()
    {
        Interlocked.Exchange(ref _isArmed, 0);
        if (!_parts.Tasks.IsStopping)
        {
            _parts.Tasks.Start(LockAndExpireAsync);
        }
    }

    private async Task LockAndExpireAsync()
    {
        using (await LockAsync(CancellationToken.None))
        {
            await ExpireAsync();
        }

        Arm();
    }

    private async ValueTask ExpireAsync()
    {
        var retention = _parts.DeadLetters.Retention!.Value;
        var old = Index.FailedBefore(_parts.NowMs - (long)retention.TotalMilliseconds);
        foreach (var ofApp in old.GroupBy(id => id.Partition.App))
        {
            var removed = await RemoveAsync([.. ofApp]);
            _parts.Tasks.Health.Report(
                QueueWork.DeadLetterPurge,
                ofApp.Key,
                removed < ofApp.Count() ? "The store rejected the deletion" : null
            );
            _parts.Metrics.Dropped(ofApp.Key, "expired", removed);
            Log.DeadLettersExpired(_parts.Logger, ofApp.Key, removed, retention);
        }
    }

    private void Arm()
    {
        if (_parts.DeadLetters.Retention is not { } retention)
        {
            return;
        }

        // A running timer need not be reset, because new dead letters expire after the existing ones.
        if (_parts.Tasks.IsStopping || Interlocked.Exchange(ref _isArmed, 1) != 0)
        {
            return;
        }

        if (Index.OldestMs() is not { } oldestMs)
        {
            Interlocked.Exchange(ref _isArmed, 0);
            return;
        }

        var dueMs = oldestMs + retention.TotalMilliseconds - _parts.NowMs;
        var waitMs = Math.Clamp(
            dueMs,
            MinCheckInterval.TotalMilliseconds,
            MaxCheckInterval.TotalMilliseconds
        );
        try
        {
            _timer.Change(TimeSpan.FromMilliseconds(waitMs), Timeout.InfiniteTimeSpan);
        }
        catch (ObjectDisposedException)
        {
            // The node has stopped in the meantime.
        }
    }

    private sealed class LockReleaser(Gate gate) : IDisposable
    {
        public void Dispose() => gate.Exit();
    }
}
