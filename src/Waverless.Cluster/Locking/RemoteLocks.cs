using Google.Protobuf;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Routing;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Locks;

namespace Waverless.Cluster.Locking;

/// <summary>
/// Acquires locks for keys that other nodes own. A repeated lock request reuses the number of the
/// original request, so it keeps its position in the queue for the lock.
/// </summary>
internal sealed class RemoteLocks(OwnerClient client, ulong bootId, ClusterDeadlocks deadlocks)
    : IRemoteLocks
{
    public Task<List<(InvocationRef Waiter, string Deadlock)>> FindDeadlocksAsync(
        Func<List<LockWait>> readOwn
    ) => deadlocks.FindAsync(readOwn);

    public bool IsLocal(PartitionId partition) => client.Owners.IsLocal(partition);

    public async ValueTask<bool> AcquireAsync(LockHolder holder, CancellationToken ct)
    {
        var (partition, key) = holder.Name;
        for (var lost = 0; ; )
        {
            var asked = client.Time.GetUtcNow();
            OwnerResponse<LockReply> response;
            try
            {
                response = await client.RequestAsync(
                    partition,
                    ClusterMessages.Lock,
                    target => new LockRequest
                    {
                        Target = target,
                        Key = UnsafeByteOperations.UnsafeWrap(key.Utf8),
                        IsShared = holder.Mode == LockMode.Read,
                        Hold = HoldOf(holder),
                        LeaseMs = (long)(holder.Lease ?? TimeSpan.Zero).TotalMilliseconds,
                        Function = holder.Owner?.Call.Address.ToString() ?? "",
                        Callers = { holder.ChainOf(bootId).Select(LockWaitCodec.Encode) },
                    },
                    LockReply.Parser,
                    ct
                );
            }
            catch (OperationCanceledException)
            {
                // Withdraw the lock request without waiting for a reply. A lost message does no harm,
                // because the node that owns the key drops lock requests that are no longer repeated.
                _ = ReleaseAsync(holder, recordIsGone: false).AsTask();
                throw;
            }

            if (response.IsLocal)
            {
                return false;
            }

            switch (response.Reply?.State)
            {
                case LockReply.Types.State.Held:
                    var lease = holder.Lease ?? LockLeases.Lease;
                    holder.Record = response.Reply.Record.ToByteArray();
                    holder.Token = PartitionCodec.Revision(response.Reply.Token);

                    // This node counts the lease from the time at which it sent the request, so the
                    // lease expires here no later than on the node that owns the key.
                    holder.DeadlineMs = (asked + lease).ToUnixTimeMilliseconds();
                    return true;
                case LockReply.Types.State.Waiting:
                    lost = 0;
                    holder.HeldBy = response.Reply.HeldBy is { Length: > 0 } by ? by : null;
                    continue;
                case LockReply.Types.State.Refused:
                    throw PartitionCodec.Failure(response.Reply);
            }

            if (!response.MayHaveBegun || ++lost == OwnerRequestLimits.TriesMax)
            {
                throw new InvocationRefusedException(
                    InvocationStatus.Unavailable,
                    $"'{key}' cannot be locked: {response.Reason ?? response.Failure?.Message}"
                )
                {
                    Code = response.Failure is { } failure
                        ? PartitionCodec.Failure(failure).Code
                        : FailureCode.None,
                };
            }
        }
    }

    public async ValueTask<bool?> RenewAsync(LockHolder holder)
    {
        var response = await client.RequestAsync(
            holder.Name.Partition,
            ClusterMessages.LockRenew,
            target => new LockRenewal { Target = target, Hold = HoldOf(holder) },
            LockReply.Parser,
            CancellationToken.None,
            mayRepeat: true
        );

        // If the key's partition has moved to this node, the lock is lost, because locks do not move
        // with their partition.
        return response.IsLocal ? false
            : response.Reply is { } reply ? IsHeld(reply)
            : null;
    }

    public async ValueTask ReleaseAsync(LockHolder holder, bool recordIsGone)
    {
        // Retry the release after a connection failure. Otherwise, other callers would wait until the
        // lease expires.
        await client.RequestAsync(
            holder.Name.Partition,
            ClusterMessages.LockRelease,
            target => new LockRelease
            {
                Target = target,
                Hold = HoldOf(holder),
                RecordIsGone = recordIsGone,
            },
            LockReply.Parser,
            CancellationToken.None,
            mayRepeat: true
        );
    }

    private LockHold HoldOf(LockHolder holder) =>
        new() { BootId = bootId, Hold = holder.RequestId };

    private static bool IsHeld(LockReply reply) => reply.State == LockReply.Types.State.Held;
}
