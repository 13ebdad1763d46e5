using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>Manages leased locks with fencing tokens.</summary>
/// <remarks>
/// The owner of a key's partition grants the lock and stores a lock record with a deadline. The
/// holder can commit only while that record exists. A function's locks are renewed until they are
/// released. Locks on other nodes are requested through <see cref="IRemoteLocks"/>.
/// </remarks>
internal sealed partial class LockLeases
{
    /// <summary>
    /// Time in seconds after which a lock expires if its holder does not renew it.
    /// </summary>
    public const int LeaseSeconds = 30;

    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(LeaseSeconds / 3.0);

    private readonly LockTable _table = new();
    private readonly ConcurrentDictionary<PartitionId, ReleasedRecords> _released = new();
    private readonly ConcurrentDictionary<LockHolder, byte> _renewed = new();
    private readonly ConcurrentDictionary<PartitionId, bool> _swept = new();
    private readonly CommitPipeline _commits;
    private readonly TimeProvider _time;
    private readonly TaskScheduler _scheduler;
    private readonly BackgroundHealth _health;
    private readonly IRemoteLocks? _remote;
    private readonly CancellationToken _stopping;
    private ulong _lastRequestId;
    private int _isRenewing;

    /// <param name="commits">Stores the locks.</param>
    /// <param name="time">Clock of the node.</param>
    /// <param name="scheduler">Runs the renewal of leases.</param>
    /// <param name="health">Receives unexpected exceptions.</param>
    /// <param name="bootId">Identifies the current process of the node.</param>
    /// <param name="remote">
    /// Requests locks from other nodes. Null if this node owns all partitions.
    /// </param>
    /// <param name="pauses">
    /// Clock that measures the time between two checks for deadlocks. Null to use the node's clock.
    /// </param>
    /// <param name="stopping">Cancelled when the node stops.</param>
    public LockLeases(
        CommitPipeline commits,
        TimeProvider time,
        TaskScheduler scheduler,
        BackgroundHealth health,
        ulong bootId,
        IRemoteLocks? remote,
        TimeProvider? pauses,
        CancellationToken stopping
    )
    {
        (_commits, _time, _scheduler, _remote) = (commits, time, scheduler, remote);
        (BootId, _health, _stopping) = (bootId, health, stopping);
        Deadlocks = new DeadlockDetector(
            pauses ?? time,
            scheduler,
            health,
            remote is null ? null : () => remote.FindDeadlocksAsync(Waits),
            stopping
        );
    }

    /// <summary>Identifies the current process of the node.</summary>
    public ulong BootId { get; }

    /// <summary>Detects and resolves deadlocks.</summary>
    public DeadlockDetector Deadlocks { get; }

    /// <summary>Lease duration of locks that are renewed automatically.</summary>
    public static TimeSpan Lease { get; } = TimeSpan.FromSeconds(LeaseSeconds);

    /// <inheritdoc cref="LockTable.FindBlocker"/>
    public Invocation? FindBlocker(LockHolder holder, Func<Invocation, bool> isOfKind) =>
        _table.FindBlocker(holder, isOfKind);

    /// <inheritdoc cref="LockTable.HeldBy"/>
    public string? HeldBy(LockName name) => _table.HeldBy(name);

    /// <summary>
    /// Returns the number of held locks and the number of waiting requests on this node.
    /// </summary>
    public (int Held, int Waiting) Counts() => _table.Counts();

    /// <summary>
    /// Returns the functions that wait for locks in the partitions that this node owns. The
    /// functions can run on any node.
    /// </summary>
    public List<LockWait> Waits() => _table.Waits(BootId, DeadlockDetector.ComparedMax);

    /// <summary>Returns the state of all locks in the partitions that this node owns.</summary>
    public List<LockState> States() => _table.States();

    /// <summary>
    /// Requests a lock. <see cref="LockHolder.Granted"/> completes when the lock is granted.
    /// </summary>
    /// <exception cref="InvocationRefusedException">
    /// There are too many locks and requests on the node.
    /// </exception>
    public LockHolder Request(LockName name, LockMode mode, TimeSpan? lease = null) =>
        IsLocal(name.Partition)
            ? RequestLocal(name, mode, lease)
            : new LockHolder(name, mode, lease) { IsRemote = true, RequestId = NextRequestId() };

    /// <summary>Requests a lock in a partition that this node owns.</summary>
    /// <exception cref="InvocationRefusedException">
    /// There are too many locks and requests on the node.
    /// </exception>
    public LockHolder RequestLocal(LockName name, LockMode mode, TimeSpan? lease) =>
        _table.Request(name, mode, lease) ?? throw TooMany();

    /// <summary>
    /// Waits until the lock is granted. If the token is cancelled first, the request is withdrawn.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="InvocationRefusedException">The lock is not available.</exception>
    public async ValueTask WaitAsync(LockHolder holder, CancellationToken ct)
    {
        while (true)
        {
            if (holder.IsRemote)
            {
                if (await _remote!.AcquireAsync(holder, ct))
                {
                    return;
                }

                // This node has become the owner of the partition in the meantime.
                holder.IsRemote = false;
                holder.Reset();
                if (!_table.TryAdd(holder))
                {
                    throw TooMany();
                }
            }

            if (await WaitLocalAsync(holder, ct))
            {
                return;
            }

            holder.IsRemote = true;
            holder.RequestId = NextRequestId();
        }
    }

    /// <summary>
    /// Waits until a lock in a partition that this node owns is granted. If the node is no longer
    /// the owner, the request is withdrawn and the method returns false.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public async ValueTask<bool> WaitLocalAsync(LockHolder holder, CancellationToken ct)
    {
        await using var registration = ct.UnsafeRegister(
            static state => ((LockHolder)state!).Cancel(),
            holder
        );
        try
        {
            // Await the task directly. With Task.WaitAsync, the invocation would continue on the
            // thread pool instead of its own scheduler.
            await holder.Granted;
        }
        catch (OperationCanceledException)
        {
            _table.Release(holder);
            throw;
        }

        if (IsLocal(holder.Name.Partition))
        {
            return true;
        }

        _table.Release(holder);
        return false;
    }

    /// <summary>Writes the record of a lock that was granted.</summary>
    /// <param name="holder">Holder of the lock.</param>
    /// <exception cref="InvocationRefusedException">The record could not be written.</exception>
    public async ValueTask RecordAsync(LockHolder holder)
    {
        if (!holder.IsRemote)
        {
            await RecordLocalAsync(holder);
        }

        if (holder.Lease is { } lease)
        {
            Start(() => ExpireAsync(holder, lease));
        }
        else
        {
            Renew(holder);
        }
    }

    private async ValueTask RecordLocalAsync(LockHolder holder)
    {
        var (partition, key) = holder.Name;
        holder.DeadlineMs = NowMs + (long)(holder.Lease ?? Lease).TotalMilliseconds;
        holder.Record = LockRecord.KeyOf(key, BootId, NextRequestId());
        var commit = new Commit();
        var value = LockRecord.ValueOf(holder.Mode);
        commit.PutUntil(holder.Record, value, holder.DeadlineMs, KeyArea.System);
        Released(partition).TakeInto(commit);
        try
        {
            await SweepAsync(partition);
            var result = await CommitAsync(partition, commit);
            if (!result.IsCommitted)
            {
                throw new InvocationRefusedException(
                    CommitFailures.StatusOf(result),
                    $"The lock on '{key}' could not be recorded: "
                        + (result.Reason ?? "the store did not respond.")
                );
            }

            Failpoints.Hit(Failpoint.LockTaken);
            holder.Token = result.Revision;
        }
        catch
        {
            Release(holder);
            throw;
        }

        if (holder.IsLost || !IsLocal(partition))
        {
            // The new owner of the partition has no record of this lock and may have granted it to
            // another request.
            await ReleaseAsync(holder);
            throw new InvocationRefusedException(
                InvocationStatus.LockLost,
                $"{partition} moved to another node while '{key}' was locked. Lock the key again."
            );
        }
    }

    /// <summary>
    /// Deletes the lock records that this node wrote before it restarted. Runs once per partition.
    /// </summary>
    /// <remarks>
    /// The former holders may still be running on other nodes. Without the records, their commits
    /// fail, so the locks can safely be granted again.
    /// </remarks>
    /// <exception cref="InvocationRefusedException">
    /// The records could not be deleted.
    /// </exception>
    private async ValueTask SweepAsync(PartitionId partition)
    {
        if (_remote is null || _swept.ContainsKey(partition))
        {
            return;
        }

        var why = "the store did not respond.";
        try
        {
            if (await RemoveRecordsAsync(partition, LockRecord.MatchesBoot(BootId)))
            {
                _swept.TryAdd(partition, true);
                return;
            }
        }
        catch (StorageException failure)
        {
            why = failure.Message;
        }

        throw new InvocationRefusedException(
            InvocationStatus.Unavailable,
            $"Could not release the locks held in {partition} before the node restarted: {why}"
        );
    }

    /// <summary>Releases a lock. Its record is deleted by a later commit.</summary>
    /// <param name="holder">Holder of the lock.</param>
    /// <param name="recordIsGone">
    /// Whether the holder's own commit has already deleted the record.
    /// </param>
    public void Release(LockHolder holder, bool recordIsGone = false)
    {
        _renewed.TryRemove(holder, out _);
        if (holder.IsRemote)
        {
            if (holder.TryEnd())
            {
                Start(() => _remote!.ReleaseAsync(holder, recordIsGone).AsTask());
            }
        }
        else if (_table.Release(holder) && !recordIsGone && holder.Record.Length > 0)
        {
            Released(holder.Name.Partition).Add(holder.Record);
        }
    }

    /// <summary>Releases a lock and deletes its record immediately.</summary>
    public async ValueTask ReleaseAsync(LockHolder holder)
    {
        if (holder.IsRemote)
        {
            _renewed.TryRemove(holder, out _);
            if (holder.TryEnd())
            {
                await _remote!.ReleaseAsync(holder, recordIsGone: false);
            }

            return;
        }

        Release(holder);
        var commit = new Commit();
        Released(holder.Name.Partition).TakeInto(commit);
        if (commit.OperationCount > 0)
        {
            // If the commit fails, the record is deleted when its lease expires.
            await CommitAsync(holder.Name.Partition, commit);
            Failpoints.Hit(Failpoint.LockReleased);
        }
    }

    /// <summary>
    /// Revokes all locks of a partition that moves to another node, because the new owner has no
    /// record of them. The holders lose their locks.
    /// </summary>
    /// <exception cref="StorageException">The store is closed or has failed.</exception>
    public async Task RevokeAsync(PartitionId partition)
    {
        foreach (var holder in _table.HoldersOf(partition))
        {
            MarkLost(holder);
        }

        await RemoveRecordsAsync(partition, static _ => false);
    }

    /// <summary>
    /// Deletes the lock records of a partition, except those selected by <paramref name="isKept"/>.
    /// Returns false if some could not be deleted.
    /// </summary>
    private async ValueTask<bool> RemoveRecordsAsync(
        PartitionId partition,
        Func<ReadOnlyMemory<byte>, bool> isKept
    )
    {
        var isDone = true;
        var range = KvRange.Prefix(LockRecord.PrefixText);
        while (true)
        {
            var how = new ReadOptions(0, KeyArea.System);
            var page = await _commits.Engine.ScanAsync(
                partition,
                range,
                how,
                CancellationToken.None
            );
            var commit = new Commit();
            foreach (var entry in page.Entries.Where(entry => !isKept(entry.Key.Utf8)))
            {
                commit.Delete(entry.Key.Span, KeyArea.System);
            }

            if (commit.OperationCount > 0)
            {
                isDone &= (await CommitAsync(partition, commit)).IsCommitted;
            }

            if (page.Next is not { } next)
            {
                return isDone;
            }

            range = range.ContinueAt(next);
        }
    }

    /// <summary>Returns whether a lock has not been released yet.</summary>
    public bool IsHeld(LockHolder holder) =>
        holder.IsRemote ? !holder.IsEnded : _table.IsHeld(holder);

    private bool IsLocal(PartitionId partition) => _remote?.IsLocal(partition) ?? true;

    private ulong NextRequestId() => Interlocked.Increment(ref _lastRequestId);

    private static InvocationRefusedException TooMany() =>
        new(
            InvocationStatus.Overloaded,
            $"The node has reached its limit of {LockTable.EntriesMax} held and requested locks."
        );

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    private ReleasedRecords Released(PartitionId partition) =>
        _released.TryGetValue(partition, out var released)
            ? released
            : _released.GetOrAdd(partition, static _ => new ReleasedRecords());

    private async ValueTask<CommitResult> CommitAsync(PartitionId partition, Commit commit)
    {
        try
        {
            var ct = CancellationToken.None;
            return await _commits.CommitAsync(partition.App, partition, commit, default, ct);
        }
        catch (StorageException failure)
        {
            return CommitResult.Rejected(
                failure.Error == StorageError.Unavailable
                    ? CommitRejection.Unavailable
                    : CommitRejection.StorageFailed,
                failure.Message
            );
        }
    }

    private void Start(Func<Task> work) =>
        _health.Observe(
            Task.Factory.StartNew(
                    work,
                    CancellationToken.None,
                    TaskCreationOptions.DenyChildAttach,
                    _scheduler
                )
                .Unwrap(),
            "locks"
        );
}
