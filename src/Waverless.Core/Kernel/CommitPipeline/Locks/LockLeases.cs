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
internal sealed class LockLeases
{
    /// <summary>
    /// Time in seconds after which a lock expires if its holder does not renew it.
    /// </summary>
    public const int LeaseSeconds = 30;

    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(LeaseSeconds / 3.0);

    private static readonly TimeSpan DebuggerPollInterval = TimeSpan.FromMilliseconds(250);

    private readonly LockTable _table = new();
    private readonly ConcurrentDictionary<LockHolder, byte> _renewed = new();
    private readonly LockRecords _records;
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
        _records = new LockRecords(commits, bootId);
        _time = time;
        _scheduler = scheduler;
        _remote = remote;
        BootId = bootId;
        _health = health;
        _stopping = stopping;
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
    public IStrand? FindBlocker(LockHolder holder, Func<IStrand, bool> isOfKind) =>
        _table.FindBlocker(holder, isOfKind);

    /// <inheritdoc cref="LockTable.HeldBy"/>
    public string? HeldBy(LockName name) => _table.HeldBy(name);

    /// <summary>
    /// Returns the number of held locks and the number of waiting requests on this node.
    /// </summary>
    public (int Held, int Waiting) Counts() => _table.Counts();

    /// <summary>
    /// Returns the functions that wait for locks in the partitions that this node owns. The
    /// functions can run on any node. Also returns the functions of this node that wait in the database.
    /// </summary>
    public List<LockWait> Waits() =>
        [.. _table.Waits(BootId, DeadlockDetector.ComparedMax), .. Deadlocks.PublishedWaits()];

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
        commit.PutUntil(holder.Record, value, ExpiryOf(holder.DeadlineMs), KeyArea.System);
        _records.Released(partition).TakeInto(commit);
        try
        {
            if (_remote is not null)
            {
                await _records.SweepAsync(partition);
            }

            var result = await _records.CommitAsync(partition, commit);
            if (!result.IsCommitted)
            {
                throw CommitFailures.ToException(
                    result,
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
            _records.Released(holder.Name.Partition).Add(holder.Record);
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
        _records.Released(holder.Name.Partition).TakeInto(commit);
        if (commit.OperationCount > 0)
        {
            // If the commit fails, the record is deleted when its lease expires.
            await _records.CommitAsync(holder.Name.Partition, commit);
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

        await _records.RemoveAsync(partition, static _ => false);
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

    private bool IsDebugging => _time is PausableClock { IsDebugging: true };

    private TimeSpan Paused => (_time as PausableClock)?.Paused ?? default;

    // Records expire by the time of day, which also advances at a breakpoint. The table grants the locks, so
    // a record that outlasts its holder blocks no request.
    private long ExpiryOf(long deadlineMs) =>
        deadlineMs + (IsDebugging ? TimeSpan.MillisecondsPerDay : 0);

    /// <summary>Waits for the next renewal, which is due at once if a debugger attaches.</summary>
    private async Task WaitForRenewalAsync()
    {
        var wasDebugging = IsDebugging;
        await new Poll(_time, DebuggerPollInterval) { Timeout = RenewInterval }.UntilAsync(
            () => IsDebugging != wasDebugging,
            _stopping
        );
    }

    private void Start(Func<Task> work)
    {
        // The work outlives the invocation that starts it, so it must not inherit that context.
        using var detached = ExecutionContext.SuppressFlow();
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

    private void Renew(LockHolder holder)
    {
        _renewed.TryAdd(holder, 0);
        if (Volatile.Read(ref _isRenewing) == 0 && Interlocked.Exchange(ref _isRenewing, 1) == 0)
        {
            Start(RenewAllAsync);
        }
    }

    /// <summary>Renews the leases of all locks until none are left.</summary>
    private async Task RenewAllAsync()
    {
        while (true)
        {
            await (
                _time is PausableClock
                    ? WaitForRenewalAsync()
                    : Task.Delay(RenewInterval, _time, _stopping)
            );
            foreach (var holder in _renewed.Keys)
            {
                await RenewAsync(holder);
            }

            if (!_renewed.IsEmpty)
            {
                continue;
            }

            // Interlocked.Exchange is a full memory barrier. If another thread adds a lock right now,
            // either the check below sees that lock, or the other thread starts a new renewal loop.
            Interlocked.Exchange(ref _isRenewing, 0);
            if (_renewed.IsEmpty || Interlocked.Exchange(ref _isRenewing, 1) != 0)
            {
                return;
            }
        }
    }

    private async ValueTask RenewAsync(LockHolder holder)
    {
        if (!holder.IsRemote)
        {
            await RenewLocalAsync(holder);
            return;
        }

        // Calculate the deadline before sending the request. The lease then expires on this node no
        // later than on the node that granted the lock.
        var deadlineMs = NowMs + (LeaseSeconds * 1_000L);
        var isHeld = await _remote!.RenewAsync(holder);
        if (isHeld == true)
        {
            holder.DeadlineMs = deadlineMs;
        }
        else if (isHeld == false || NowMs >= holder.DeadlineMs)
        {
            MarkLost(holder);
        }
    }

    /// <summary>
    /// Renews the lease of a lock in a partition that this node owns. Returns false if the lock is
    /// lost or its state is unknown.
    /// </summary>
    public async ValueTask<bool> RenewLocalAsync(LockHolder holder)
    {
        var deadlineMs = NowMs + (LeaseSeconds * 1_000L);
        var commit = new Commit();
        commit.RequirePresent(holder.Record, KeyArea.System);
        var value = LockRecord.ValueOf(holder.Mode);
        commit.PutUntil(holder.Record, value, ExpiryOf(deadlineMs), KeyArea.System);
        var result = await _records.CommitAsync(holder.Name.Partition, commit);
        if (result.IsCommitted)
        {
            holder.DeadlineMs = deadlineMs;
            return true;
        }

        if (result.Status == CommitStatus.ConditionFailed || NowMs >= holder.DeadlineMs)
        {
            MarkLost(holder);
        }

        return false;
    }

    private async Task ExpireAsync(LockHolder holder, TimeSpan lease)
    {
        var left = lease;
        var paused = Paused;
        var wasDebugging = IsDebugging;
        while (left > TimeSpan.Zero && IsHeld(holder))
        {
            // Wait in short steps, so that this task ends soon if the lock is released before its lease
            // expires.
            await Task.Delay(left < RenewInterval ? left : RenewInterval, _time, _stopping);
            left = TimeSpan.FromMilliseconds(holder.DeadlineMs - NowMs);
            left += wasDebugging && !holder.IsRemote ? Paused - paused : default;
        }

        MarkLost(holder);
        if (wasDebugging || IsDebugging)
        {
            // The record has not expired, and would admit further commits of the holder.
            await ReleaseAsync(holder);
        }
    }

    private void MarkLost(LockHolder holder)
    {
        _renewed.TryRemove(holder, out _);
        if (IsHeld(holder))
        {
            // Mark the lock as lost before it is granted to the next request, so that it never has
            // two holders.
            holder.MarkLost();
            Release(holder);
        }
    }
}
