using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>Takes locks for host code.</summary>
internal static class HostLocks
{
    public static async ValueTask<KvLock> AcquireAsync(
        this LockLeases locks,
        LockName name,
        LockMode mode,
        TimeSpan? lease,
        CancellationToken ct
    )
    {
        while (true)
        {
            var holder = locks.Request(name, mode, lease);
            try
            {
                await locks.WaitAsync(holder, ct);
                await locks.RecordAsync(holder);
                var held = new KvLock(
                    holder.Name.Key,
                    holder.Mode,
                    holder.Token,
                    holder.Record,
                    () => locks.ReleaseAsync(holder)
                );
                holder.OnLost = held.MarkLost;
                if (holder.IsLost)
                {
                    held.MarkLost();
                }

                return held;
            }
            catch (InvocationRefusedException moved)
                when (moved.Status == InvocationStatus.LockLost)
            {
                // The partition of the key has moved to another node in the meantime. Try again
                // there.
            }
        }
    }
}
