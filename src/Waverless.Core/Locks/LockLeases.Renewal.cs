using Waverless.Kv;

namespace Waverless.Locks;

internal sealed partial class LockLeases
{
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
            await Task.Delay(RenewInterval, _time, _stopping);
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
        commit.PutUntil(holder.Record, value, deadlineMs, KeyArea.System);
        var result = await CommitAsync(holder.Name.Partition, commit);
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
        while (left > TimeSpan.Zero && IsHeld(holder))
        {
            // Wait in short steps, so that this task ends soon if the lock is released before its lease
            // expires.
            await Task.Delay(left < RenewInterval ? left : RenewInterval, _time, _stopping);
            left = TimeSpan.FromMilliseconds(holder.DeadlineMs - NowMs);
        }

        MarkLost(holder);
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
