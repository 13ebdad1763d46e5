using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Logs;

namespace Waverless.Storage.Engine;

/// <summary>Runs the commits of one partition in order. Thread-safe.</summary>
/// <remarks>
/// If the partition is idle, a commit runs on the caller's thread. Otherwise, the commit is queued
/// and written as part of a group. Commits to a shared log are always queued. Commits that need an
/// fsync are queued unless the caller may block: a WebAssembly guest, or a workflow while the disk is idle.
/// From a commit that shares its sync until the partition is idle, commits pass its <see cref="LogQueue"/>.
/// Without fsync, the commits of asynchronous functions are queued while another partition is writing.
/// </remarks>
internal sealed class PartitionSequencer(Partition partition, EngineContext context)
    : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly Queue<PendingCommit> _queue = new();
    private readonly List<PendingCommit> _group = [];
    private bool _busy;
    private bool _closed;
    private bool _fenced;
    private TaskCompletionSource? _idle;

    /// <summary>Number of commits in the queue.</summary>
    public int Pending
    {
        get
        {
            lock (_gate)
            {
                return _queue.Count + Held;
            }
        }
    }

    private int Held => partition.Reservations?.Count ?? 0;

    /// <summary>
    /// Applies a commit after all commits that were accepted before it, except those in
    /// <see cref="Reservations"/> that it does not overlap.
    /// </summary>
    public ValueTask<CommitResult> CommitAsync(Commit commit, CancellationToken ct)
    {
        if (ct.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<CommitResult>(ct);
        }

        PendingCommit? pending = null;
        bool isLogged;
        lock (_gate)
        {
            if (_closed)
            {
                return new(Closed());
            }

            if (_fenced)
            {
                return new(Fenced(partition.Id));
            }

            isLogged = !_busy && IsLogged(commit);
            if (
                _busy
                || isLogged
                || (
                    commit is { IsAwaited: true, GuestThreads: null }
                    && context.SharedSync.IsContended
                )
                || (
                    context.Sync
                    && commit.GuestThreads is null
                    && (!commit.MayBlock || context.IsWriting)
                )
            )
            {
                if (_queue.Count + Held >= context.Limits.PendingCommitsMax)
                {
                    return new(Overloaded());
                }

                pending = new PendingCommit(commit, ct);
                _queue.Enqueue(pending);
                if (_busy)
                {
                    return pending.Task;
                }
            }

            _busy = true;
        }

        if (pending is null)
        {
            return new(CommitInline(commit));
        }

        if (isLogged)
        {
            // Applies the commit on the caller's thread, and sends it to the log.
            _ = RunLoggedAsync();
        }
        else
        {
            Continue();
        }

        return pending.Task;
    }

    /// <summary>
    /// Begins the next group, or ends the group whose write was queued. Without fsync, the caller's thread
    /// does this for one group, which costs less than a switch to another thread.
    /// </summary>
    public void Continue()
    {
        if (context.Sync)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        else if ((partition.HasQueuedWrite || TakeGroup()) && RunGroup())
        {
            _group.Clear();
            Release();
        }
    }

    /// <summary>Continues after a reservation has ended.</summary>
    public void Resume()
    {
        lock (_gate)
        {
            if (_busy || !partition.Reservations!.HasReady)
            {
                return;
            }

            _busy = true;
        }

        _ = RunLoggedAsync();
    }

    /// <summary>Rejects new commits and waits for the accepted ones.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _closed = true;
            var confirming = ConfirmAsync(WhenIdle());
            return context.Sync ? ReleaseAsync(confirming) : confirming;
        }

        async Task ReleaseAsync(Task confirming)
        {
            await confirming.ConfigureAwait(false);
            partition.Queue?.ReleaseFrozen();
        }
    }

    /// <summary>
    /// Rejects new commits until <see cref="Unfence"/>, and waits for the accepted ones.
    /// </summary>
    public Task FenceAsync()
    {
        lock (_gate)
        {
            _fenced = true;
            return ConfirmAsync(WhenIdle());
        }
    }

    /// <summary>Accepts commits again.</summary>
    public void Unfence()
    {
        lock (_gate)
        {
            _fenced = false;
        }
    }

    /// <summary>Returns the result for a commit to a partition that is being moved.</summary>
    public static CommitResult Fenced(PartitionId id) =>
        CommitResult.Rejected(
            CommitRejection.Unavailable,
            $"storage: partition {id} is being moved to another node; try again shortly"
        );

    /// <inheritdoc />
    public void Execute()
    {
        while (partition.HasQueuedWrite || !IsNextLogged())
        {
            if (!(partition.HasQueuedWrite || TakeGroup()) || !RunGroup())
            {
                return;
            }
        }

        _ = RunLoggedAsync();
    }

    /// <summary>Returns whether a commit must pass the queue. No other commit may be running.</summary>
    private bool IsLogged(Commit commit) =>
        context.SharedLog is not null
        || (
            partition.Queue is { } queue && (commit.SharesSync || !queue.IsIdle || queue.Log.IsLost)
        );

    private bool IsNextLogged()
    {
        if (!context.Sync)
        {
            return false;
        }

        lock (_gate)
        {
            return _queue.TryPeek(out var next) && IsLogged(next.Commit);
        }
    }

    private CommitResult CommitInline(Commit commit)
    {
        // Syncing to disk blocks this thread. If the caller is a WebAssembly guest, report the wait
        // to its thread pool, so that another guest can run in the meantime.
        var threads = context.Sync ? commit.GuestThreads : null;
        threads?.BeginWait();
        try
        {
            return partition.CommitOne(commit);
        }
        catch (StorageException e)
        {
            partition.DiscardState();
            return Unreadable(e);
        }
        finally
        {
            Release();
            threads?.EndWait();
        }
    }

    /// <summary>
    /// Marks the partition as idle if no commits are waiting. Otherwise, runs the waiting commits on a
    /// thread pool thread, so that the caller can return.
    /// </summary>
    private void Release()
    {
        lock (_gate)
        {
            if (_queue.Count == 0)
            {
                MarkIdle();
                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void MarkIdle()
    {
        partition.ReleaseBuffers();
        _busy = false;
        if (Held == 0)
        {
            _idle?.TrySetResult();
            _idle = null;
        }
    }

    private Task WhenIdle()
    {
        if (!_busy && Held == 0)
        {
            return Task.CompletedTask;
        }

        _idle ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _idle.Task;
    }

    /// <summary>Waits until the log has confirmed the applied commits.</summary>
    private Task ConfirmAsync(Task applied)
    {
        return partition.Queue is { } queue ? WaitAsync() : applied;

        async Task WaitAsync()
        {
            await applied.ConfigureAwait(queue.Log.KeepsScheduler);
            await queue.WaitAsync(untilEmpty: true).ConfigureAwait(queue.Log.KeepsScheduler);
        }
    }

    private bool TakeGroup()
    {
        _group.Clear();
        var bytes = 0;
        lock (_gate)
        {
            partition.Reservations?.TakeReady(_group);
            while (_queue.TryPeek(out var pending) && HasRoom(pending, bytes))
            {
                _queue.Dequeue();
                if (pending.TryTake())
                {
                    _group.Add(pending);
                    bytes += pending.Commit.EncodedBytes;
                }
            }

            if (_group.Count > 0)
            {
                return true;
            }

            MarkIdle();
            return false;
        }
    }

    private bool HasRoom(PendingCommit pending, int bytes) =>
        _group.Count == 0
        || (
            _group.Count < context.Limits.GroupCommitsMax
            && bytes + pending.Commit.EncodedBytes <= context.Limits.GroupBytesMax
        );

    private bool RunGroup()
    {
        try
        {
            return partition.CommitGroup(_group);
        }
        catch (StorageException e)
        {
            CompleteRemaining(Unreadable(e));
            return true;
        }
    }

    private async Task RunLoggedAsync()
    {
        var queue = partition.Queue!;
        var log = queue.Log;
        WatchedRun.Detach();
        for (var groups = 0; TakeGroup(); groups++)
        {
            if (groups == 1)
            {
                // Continue asynchronously, so that the first caller's thread does not apply the commits
                // of other callers.
                await Task.Yield();
            }

            try
            {
                await partition.CommitGroupAsync(_group, queue).ConfigureAwait(log.KeepsScheduler);
                if (log.IsLost)
                {
                    CompleteRemaining(log.LostResult());
                }
            }
            catch (StorageException e)
            {
                CompleteRemaining(Unreadable(e));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                log.Crash(e);
                CompleteRemaining(
                    new CommitResult(
                        CommitStatus.Unknown,
                        default,
                        -1,
                        CommitRejection.StorageFailed,
                        e.Message
                    )
                );
            }
        }
    }

    /// <summary>
    /// Completes the remaining commits of the current group with the given result. Called if an error
    /// occurred before those commits were written.
    /// </summary>
    private void CompleteRemaining(CommitResult result)
    {
        foreach (var pending in _group)
        {
            if (!pending.IsCompleted && !pending.IsLogged)
            {
                if (pending.IsStaged)
                {
                    partition.Log!.MarkLost(LogOutcome.Unknown);
                }

                partition.DiscardState();
                pending.Complete(result);
            }
        }
    }

    public static CommitResult Unreadable(StorageException e) =>
        CommitResult.Rejected(
            e.Error == StorageError.Closed ? CommitRejection.Closed : CommitRejection.StorageFailed,
            e.Message
        );

    private static CommitResult Closed() =>
        CommitResult.Rejected(CommitRejection.Closed, "storage: the engine is closed");

    private CommitResult Overloaded() =>
        CommitResult.Rejected(
            CommitRejection.Overloaded,
            $"storage: {context.Limits.PendingCommitsMax} commits of {partition.Id} are already "
                + "waiting; try again later"
        );
}
