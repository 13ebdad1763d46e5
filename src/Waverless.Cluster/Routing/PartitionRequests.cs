using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Google.Protobuf;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Messaging;
using Waverless.Timers;

namespace Waverless.Cluster.Routing;

/// <summary>Handles requests from other nodes for the partitions that this node owns.</summary>
internal sealed class PartitionRequests(
    CommitPipeline commits,
    IStorageEngine engine,
    PartitionOwners owners,
    PeerClient peers,
    Func<string, string?> versionOf,
    TimeProvider time,
    ulong bootId,
    Task ready
)
{
    private readonly OpenSnapshots _snapshots = new(time, bootId);
    private readonly ConcurrentDictionary<(NodeId, ulong), Task> _transactions = new();

    private const int ScanBytesMax = 1024 * 1024;

    public void Serve(PeerRequests requests)
    {
        requests.OnRequest(ClusterMessages.Get, GetRequest.Parser, GetAsync);
        requests.OnRequest(ClusterMessages.Scan, ScanRequest.Parser, ScanAsync);
        requests.OnRequest(ClusterMessages.Commit, CommitRequest.Parser, CommitAsync);
        requests.OnRequest(
            ClusterMessages.TransactionCommit,
            CommitRequest.Parser,
            CommitTransactionAsync
        );
        requests.OnRequest(
            ClusterMessages.TransactionWait,
            CommitRequest.Parser,
            WaitForTransactionAsync
        );
        requests.OnRequest(
            ClusterMessages.DeliveryWait,
            DeliveryRequest.Parser,
            WaitForDeliveryAsync
        );
        requests.OnRequest(ClusterMessages.Snapshot, SnapshotRequest.Parser, SnapshotAsync);
        requests.OnPost(ClusterMessages.SnapshotClose, CloseAsync);
        requests.OnStream(ClusterMessages.Watch, WatchAsync);
    }

    /// <summary>Closes the snapshots of other nodes, for which a closing store would wait.</summary>
    public void CloseSnapshots() => _snapshots.CloseAll();

    private ValueTask<TransportReply> SnapshotAsync(
        NodeId from,
        SnapshotRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        HandleAsync(
            request.Target,
            async partition =>
            {
                var how = new ReadOptions(request.AtLeast)
                {
                    Generation = request.Target.Generation,
                };
                var snapshot = await engine.SnapshotAsync(partition, how, ct);
                return new SnapshotReply
                {
                    Snapshot = _snapshots.Add(snapshot),
                    Number = snapshot.Number,
                    Incarnation =
                        engine.As<IPartitionTransfer>()?.LastRevisionOf(partition).Incarnation ?? 0,
                };
            }
        );

    private ValueTask CloseAsync(NodeId from, TransportMessage message)
    {
        try
        {
            _snapshots.Close(SnapshotClose.Parser.ParseFrom(message.Body).Snapshot);
        }
        catch (InvalidProtocolBufferException)
        {
            // Ignore the invalid message. The snapshot is closed when its idle timeout expires.
        }

        return default;
    }

    private ValueTask<TransportReply> GetAsync(
        NodeId from,
        GetRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        HandleAsync(
            request.Target,
            async partition =>
            {
                var into = new ArrayBufferWriter<byte>();
                var how = new ReadOptions(request.AtLeast, (KeyArea)request.Area)
                {
                    Generation = request.Target.Generation,
                };
                var key = new KvKey(request.Key.Memory);
                var read =
                    request.Snapshot == 0
                        ? await engine.GetAsync(partition, key, how, into, ct)
                        : await _snapshots.ReadAsync(
                            request.Snapshot,
                            snapshot => snapshot.GetAsync(key, how.Area, into, ct)
                        );
                if (read.DeadlineMs > 0 && how.Area == KeyArea.System && request.Snapshot == 0)
                {
                    // A record that expires can be the result of a job, a workflow or an idempotent call.
                    await commits.Queues.WaitForDeliveryAsync(partition, read.Number);
                }

                if (
                    how.Area == KeyArea.System
                    && TimerKeys.ParseProbe(request.Key.Span) is var (function, timer)
                )
                {
                    return new GetReply
                    {
                        Found = commits.Queues.HasTimer(partition, function, timer),
                        Number = 1,
                    };
                }

                var isCached = CachedValue.IsCurrent(request, read, into.WrittenSpan);
                return new GetReply
                {
                    Found = read.Found,
                    Number = read.Number,
                    DeadlineMs = read.DeadlineMs,
                    IsCached = isCached,
                    Value = UnsafeByteOperations.UnsafeWrap(
                        isCached ? default : into.WrittenMemory
                    ),
                };
            }
        );

    private ValueTask<TransportReply> ScanAsync(
        NodeId from,
        ScanRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        HandleAsync(
            request.Target,
            async partition =>
            {
                var range = new KvRange(
                    new KvKey(request.From.Memory),
                    new KvKey(request.To.Memory),
                    request.Limit
                )
                {
                    Reverse = request.Reverse,
                    IsKeysOnly = request.IsKeysOnly,
                };
                var how = new ReadOptions(request.AtLeast, (KeyArea)request.Area)
                {
                    Generation = request.Target.Generation,
                };
                return ToReply(
                    request.Snapshot == 0
                        ? await engine.ScanAsync(partition, range, how, ct)
                        : await _snapshots.ReadAsync(
                            request.Snapshot,
                            snapshot => snapshot.ScanAsync(range, how.Area, ct)
                        )
                );
            }
        );

    /// <summary>
    /// Converts a page to a reply. Entries that do not fit into one message are left for the next
    /// page.
    /// </summary>
    private static ScanReply ToReply(KvPage page)
    {
        var reply = new ScanReply();
        var bytes = 0L;
        foreach (var entry in page.Entries)
        {
            bytes += entry.Key.Span.Length + entry.Value.Length;
            if (bytes > ScanBytesMax && reply.Entries.Count > 0)
            {
                reply.Next = UnsafeByteOperations.UnsafeWrap(entry.Key.Utf8);
                return reply;
            }

            reply.Entries.Add(
                new ScanEntry
                {
                    Key = UnsafeByteOperations.UnsafeWrap(entry.Key.Utf8),
                    Value = UnsafeByteOperations.UnsafeWrap(entry.Value),
                    Number = entry.Number,
                    DeadlineMs = entry.DeadlineMs,
                }
            );
        }

        if (page.Next is { } next)
        {
            reply.Next = UnsafeByteOperations.UnsafeWrap(next.Utf8);
        }

        return reply;
    }

    private ValueTask<TransportReply> CommitAsync(
        NodeId from,
        CommitRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        HandleAsync(
            request.Target,
            async partition =>
            {
                if (!Commit.TryDecode(request.Commit.Span, out var commit, out var error))
                {
                    return PartitionCodec.Reply(
                        CommitResult.Rejected(CommitRejection.Malformed, error!)
                    );
                }

                HoldOpenSends(request, commit);
                commit.FollowsEvent = request.FollowsEvent;
                commit.MayUseReserve = request.MayUseReserve;
                commit.WriterGeneration = request.Target.Generation;
                var within =
                    request.Transaction == 0
                        ? null
                        : new RemoteTransaction(peers, from, request.Transaction);
                commit.Transaction = within;
                var result = await commits.CommitForwardedAsync(
                    partition,
                    commit,
                    request.IsRoot,
                    ct
                );
                return PartitionCodec.Reply(within?.ResultOf(result) ?? result);
            },
            () => VersionRefusal(request),
            isRead: false
        );

    private async ValueTask<TransportReply> CommitTransactionAsync(
        NodeId from,
        CommitRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _transactions[(from, request.Transaction)] = ended.Task;
        try
        {
            return await CommitAsync(from, request, timeout, ct);
        }
        finally
        {
            _transactions.TryRemove((from, request.Transaction), out _);
            ended.SetResult();
        }
    }

    private ValueTask<TransportReply> WaitForTransactionAsync(
        NodeId from,
        CommitRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        HandleAsync(
            request.Target,
            async _ =>
            {
                await _transactions.GetValueOrDefault(
                    (from, request.Transaction),
                    Task.CompletedTask
                );
                return new CommitReply();
            }
        );

    private void HoldOpenSends(CommitRequest request, Commit commit)
    {
        var reader = commit.Read();
        if (
            request.OpenSends.Count > 0
            && reader.TryRead(out var first)
            && first.Tag == CommitTag.Accept
        )
        {
            var source = new PartitionId(
                Encoding.UTF8.GetString(first.PeerApp),
                first.PeerPartition
            );
            foreach (var revision in request.OpenSends)
            {
                commits.Queues.Order.AddRemote(source, revision);
            }
        }
    }

    private ValueTask<TransportReply> WaitForDeliveryAsync(
        NodeId from,
        DeliveryRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        HandleAsync(
            request.Target,
            async partition =>
                await commits.Queues.Order.IsDeliveredAsync(partition, request.Revision)
                    ? new CommitReply()
                    : throw new StorageException(
                        StorageError.Unavailable,
                        $"An ordered message of partition {partition} has not reached its partition."
                    )
        );

    private Refusal? VersionRefusal(CommitRequest request)
    {
        var here = request.Version.Length == 0 ? "" : versionOf(request.Target.App);
        return here is null || here == request.Version
            ? null
            : new Refusal
            {
                Code = Refusal.Types.Code.OtherVersion,
                Message =
                    $"The version of '{request.Target.App}' on this node is '{here}', but the sender "
                    + $"runs version '{request.Version}'.",
            };
    }

    private async ValueTask<TransportReply> HandleAsync<TReply>(
        Target? target,
        Func<PartitionId, ValueTask<TReply>> serve,
        Func<Refusal?>? check = null,
        bool isRead = true
    )
        where TReply : IMessage
    {
        if ((FindRefusal(target) ?? check?.Invoke()) is { } refusal)
        {
            return PeerCodec.Refuse(refusal);
        }

        try
        {
            var partition = new PartitionId(target!.App, (int)target.Number)
            {
                Epoch = target.Layout,
            };
            var reply = await serve(partition);

            // If the partition moved to another node during the read, the result may be incomplete.
            return isRead && FindRefusal(target) is { } moved
                ? PeerCodec.Refuse(moved)
                : PeerCodec.Reply(reply);
        }
        catch (StorageException failure)
        {
            return PeerCodec.Fail(PartitionCodec.Failure(failure));
        }
    }

    private async ValueTask WatchAsync(TransportStream stream, CancellationToken ct)
    {
        var request = await PeerFrames.ReadAsync(stream.Input, WatchRequest.Parser, ct);
        if (FindRefusal(request?.Target) is { } refusal)
        {
            PeerFrames.Write(stream.Output, WatchFrame.RefusalTag, refusal);
            await stream.Output.FlushAsync(ct);
            await stream.Output.CompleteAsync();
            return;
        }

        var partition = new PartitionId(request!.Target.App, (int)request.Target.Number);
        try
        {
            var after = PartitionCodec.Revision(request.After);
            await foreach (var change in engine.WatchAsync(partition, after, ct))
            {
                if (!owners.IsLocal(partition))
                {
                    break;
                }

                PeerFrames.Write(stream.Output, WatchFrame.ChangeTag, WatchFrame.Of(change));
                var flushed = await stream.Output.FlushAsync(ct);
                if (flushed.IsCompleted)
                {
                    break;
                }
            }
        }
        catch (StorageException failure)
        {
            var wire = PartitionCodec.Failure(failure);
            PeerFrames.Write(stream.Output, WatchFrame.FailureTag, wire);
            await stream.Output.FlushAsync(ct);
        }

        await stream.Output.CompleteAsync();
    }

    /// <summary>
    /// Returns the reason why this node does not serve a partition, or null if it does.
    /// </summary>
    public Refusal? FindRefusal(Target? target)
    {
        if (target is not { App.Length: > 0, Number: < PartitionId.CountMax })
        {
            return new Refusal
            {
                Code = Refusal.Types.Code.Malformed,
                Message = "The request does not specify a valid partition.",
            };
        }

        var partition = new PartitionId(target.App, (int)target.Number);
        if (!owners.IsLocal(partition))
        {
            return new Refusal
            {
                Code = Refusal.Types.Code.NotOwner,
                Message = $"{partition} is owned by node {owners.OwnerOf(partition)}.",
                Map = owners.Map.Epoch > target.Epoch ? owners.Map.ToWire() : null,
            };
        }

        if (owners.SuspendReason is { } reason && Shards.CanMove(partition))
        {
            return new Refusal { Code = Refusal.Types.Code.NotReady, Message = reason };
        }

        if (!owners.CanRead(partition))
        {
            return new Refusal
            {
                Code = Refusal.Types.Code.Moving,
                Message = owners.IsServed(partition)
                    ? $"Node {owners.Self} is waiting for the renewal of its lease."
                    : $"{partition} is moving to or from node {owners.Self}.",
            };
        }

        // The metadata partition is served even before this node is ready. Other nodes cannot become
        // ready without the metadata, and the coordinator may be waiting for those nodes.
        return ready.IsCompletedSuccessfully || !Shards.CanMove(partition)
            ? null
            : new Refusal
            {
                Code = Refusal.Types.Code.NotReady,
                Message = $"Node {owners.Self} is starting or stopping.",
            };
    }
}
