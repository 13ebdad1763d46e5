using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Routing;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Messaging;

namespace Waverless.Cluster.Locking;

/// <summary>
/// Handles lock requests from other nodes for keys that this node owns. Remote and local requests
/// wait in the same queues. A lock ends when it is released or when its lease expires.
/// </summary>
internal sealed class LockRequests(
    LockLeases locks,
    PartitionRequests partitions,
    TimeProvider time
)
{
    /// <summary>
    /// Maximum time that this node waits for a lock before it replies. If the lock was not granted by
    /// then, the requesting node repeats its request.
    /// </summary>
    private static readonly TimeSpan LongPollTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Time after which a waiting lock request is removed from its queue if the requesting node has not
    /// repeated it.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<(ulong Boot, ulong Hold), RemoteLockRequest> _requests = [];

    public void Serve(PeerRequests requests)
    {
        requests.OnRequest(ClusterMessages.Lock, LockRequest.Parser, LockAsync);
        requests.OnRequest(ClusterMessages.LockRenew, LockRenewal.Parser, RenewAsync);
        requests.OnRequest(ClusterMessages.LockRelease, LockRelease.Parser, ReleaseAsync);
        requests.OnRequest(
            ClusterMessages.LockWaits,
            LockWaitsRequest.Parser,
            (_, _, _, _) => new(PeerCodec.Reply(LockWaitCodec.Encode(locks.Waits(), locks.BootId)))
        );
    }

    private async ValueTask<TransportReply> LockAsync(
        NodeId from,
        LockRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        if (partitions.FindRefusal(request.Target) is { } refusal)
        {
            return PeerCodec.Refuse(refusal);
        }

        if (request.Hold is not { Hold: not 0 } hold || !IsValidLease(request.LeaseMs))
        {
            return PeerCodec.Refuse(
                Refusal.Types.Code.Malformed,
                "The request has no lock id, or its lease is not between 0 and 24 hours."
            );
        }

        RemoteLockRequest? given = null;
        try
        {
            given = FindOrBegin((hold.BootId, hold.Hold), request);
            await given.Taken.WithinAsync(LongPollTimeout, time, ct);
            if (await given.Taken)
            {
                return PeerCodec.Reply(
                    new LockReply
                    {
                        State = LockReply.Types.State.Held,
                        Record = Google.Protobuf.ByteString.CopyFrom(given.Holder.Record),
                        Token = PartitionCodec.Revision(given.Holder.Token),
                    }
                );
            }

            // The lock was not granted, because this node no longer owns the partition.
            return PeerCodec.Refuse(
                partitions.FindRefusal(request.Target)
                    ?? new Refusal { Code = Refusal.Types.Code.NotReady }
            );
        }
        catch (TimeoutException)
        {
            return PeerCodec.Reply(
                new LockReply
                {
                    State = LockReply.Types.State.Waiting,
                    HeldBy = locks.HeldBy(given!.Holder.Name) ?? "",
                }
            );
        }
        catch (OperationCanceledException)
        {
            return PeerCodec.Refuse(Refusal.Types.Code.NotReady, "The lock request was cancelled.");
        }
        catch (InvocationRefusedException refused)
        {
            return PeerCodec.Reply(
                new LockReply
                {
                    State = LockReply.Types.State.Refused,
                    Status = (uint)refused.Status,
                    Message = refused.Message,
                    Code = (uint)refused.Code,
                }
            );
        }
    }

    private static bool IsValidLease(long milliseconds) =>
        milliseconds >= 0 && milliseconds <= (long)TimeSpan.FromHours(24).TotalMilliseconds;

    /// <summary>Returns the lock request with the given id. Queues the request if the id is new.</summary>
    private RemoteLockRequest FindOrBegin((ulong, ulong) id, LockRequest request)
    {
        lock (_lock)
        {
            if (_requests.TryGetValue(id, out var known))
            {
                known.LastRequestedAt = time.GetTimestamp();
                return known;
            }

            var name = new LockName(
                new PartitionId(request.Target.App, (int)request.Target.Number)
                {
                    Epoch = request.Target.Layout,
                },
                new KvKey(request.Key.ToByteArray())
            );

            // The lock is released unless the requesting node renews the lease in time.
            var lease =
                request.LeaseMs > 0 ? TimeSpan.FromMilliseconds(request.LeaseMs) : LockLeases.Lease;
            var mode = request.IsShared ? LockMode.Read : LockMode.Write;
            var holder = locks.RequestLocal(name, mode, lease);
            holder.RequestedBy = request.Function is { Length: > 0 } function ? function : null;
            holder.RemoteChain = [.. request.Callers.Select(LockWaitCodec.Decode)];
            var given = new RemoteLockRequest(holder, time.GetTimestamp());
            holder.OnLost = () => Forget(id, given);
            _requests.Add(id, given);
            given.Taken = TakeAsync(id, given);
            return given;
        }
    }

    private async Task<bool> TakeAsync((ulong, ulong) id, RemoteLockRequest given)
    {
        var isTaken = false;
        try
        {
            var waiting = locks.WaitLocalAsync(given.Holder, default).AsTask();
            while (!waiting.IsCompleted)
            {
                try
                {
                    await waiting.WithinAsync(IdleTimeout, time);
                }
                catch (TimeoutException)
                {
                    if (time.GetElapsedTime(given.LastRequestedAt) > IdleTimeout)
                    {
                        given.Holder.Cancel();
                    }
                }
            }

            if (await waiting)
            {
                await locks.RecordAsync(given.Holder);
                isTaken = true;
            }

            return isTaken;
        }
        finally
        {
            if (!isTaken)
            {
                Forget(id, given);
            }
        }
    }

    private async ValueTask<TransportReply> RenewAsync(
        NodeId from,
        LockRenewal request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        if (partitions.FindRefusal(request.Target) is { } refusal)
        {
            return PeerCodec.Refuse(refusal);
        }

        var given = Find(request.Hold);
        var isHeld = given is not null && locks.IsHeld(given.Holder);
        if (isHeld && !await locks.RenewLocalAsync(given!.Holder) && locks.IsHeld(given.Holder))
        {
            return PeerCodec.Refuse(
                Refusal.Types.Code.NotReady,
                "The lease could not be renewed. Try again."
            );
        }

        isHeld = given is not null && locks.IsHeld(given.Holder);
        return PeerCodec.Reply(
            new LockReply
            {
                State = isHeld ? LockReply.Types.State.Held : LockReply.Types.State.Lost,
            }
        );
    }

    private async ValueTask<TransportReply> ReleaseAsync(
        NodeId from,
        LockRelease request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        if (Find(request.Hold) is { } given)
        {
            Forget((request.Hold.BootId, request.Hold.Hold), given);
            given.Holder.Cancel();
            if (request.RecordIsGone)
            {
                locks.Release(given.Holder, recordIsGone: true);
            }
            else
            {
                await locks.ReleaseAsync(given.Holder);
            }
        }

        return PeerCodec.Reply(new LockReply { State = LockReply.Types.State.Lost });
    }

    private RemoteLockRequest? Find(LockHold? hold)
    {
        lock (_lock)
        {
            return hold is null ? null : _requests.GetValueOrDefault((hold.BootId, hold.Hold));
        }
    }

    private void Forget((ulong, ulong) id, RemoteLockRequest given)
    {
        lock (_lock)
        {
            if (_requests.GetValueOrDefault(id) == given)
            {
                _requests.Remove(id);
            }
        }
    }
}

/// <summary>
/// Another node's request for a lock. The request either holds the lock or waits for it.
/// </summary>
internal sealed class RemoteLockRequest(LockHolder holder, long now)
{
    public LockHolder Holder => holder;

    /// <summary>Timestamp at which the other node last asked for this lock.</summary>
    public long LastRequestedAt { get; set; } = now;

    /// <summary>
    /// Completes with true when the lock is held and recorded, or with false if this node does not
    /// own the partition any more.
    /// </summary>
    public Task<bool> Taken { get; set; } = null!;
}
