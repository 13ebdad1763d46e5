using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Kv;

namespace Waverless.Cluster.Routing;

/// <summary>Reads and writes partitions that other nodes own.</summary>
internal sealed class RemotePartitions(OwnerClient client, ValueCache cache)
{
    private static readonly TimeSpan WatchRetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Reads a key. Returns null if this node owns the partition now.</summary>
    public async ValueTask<KvRead?> GetAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct,
        ulong snapshot = 0
    )
    {
        var bytes = UnsafeByteOperations.UnsafeWrap(key.Utf8);
        using var cached = await cache.BeginReadAsync(p, how.Area, key, ct);
        var response = await client.RequestAsync(
            p,
            ClusterMessages.Get,
            target => new GetRequest
            {
                Target = Stamp(target, how.Generation),
                Key = bytes,
                Area = (uint)how.Area,
                AtLeast = how.AtLeast,
                Snapshot = snapshot,
                CachedNumber = cached.Value?.Number ?? 0,
                CachedDigest = cached.Value?.Digest ?? ByteString.Empty,
            },
            GetReply.Parser,
            ct,
            mayRepeat: true
        );
        if (response.IsLocal)
        {
            return null;
        }

        var reply = ReplyOrThrow(response);
        var value = cache.Resolve(cached, reply);
        RecordFetched(how, reply.Value.Length);
        if (!reply.Found)
        {
            return KvRead.Absent;
        }

        into.Write(value.Span);
        return new KvRead(true, reply.Number, value.Length, reply.DeadlineMs);
    }

    /// <summary>Reads a page of keys. Returns null if this node owns the partition now.</summary>
    public async ValueTask<KvPage?> ScanAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct,
        ulong snapshot = 0
    )
    {
        var response = await client.RequestAsync(
            p,
            ClusterMessages.Scan,
            target => new ScanRequest
            {
                Target = Stamp(target, how.Generation),
                From = UnsafeByteOperations.UnsafeWrap(range.From.Utf8),
                To = UnsafeByteOperations.UnsafeWrap(range.To.Utf8),
                Limit = range.Limit,
                Reverse = range.Reverse,
                IsKeysOnly = range.IsKeysOnly,
                Area = (uint)how.Area,
                AtLeast = how.AtLeast,
                Snapshot = snapshot,
            },
            ScanReply.Parser,
            ct,
            mayRepeat: true
        );
        if (response.IsLocal)
        {
            return null;
        }

        var reply = ReplyOrThrow(response);
        RecordFetched(how, reply.Entries.Sum(entry => entry.Key.Length + entry.Value.Length));
        var entries = reply.Entries.Select(entry => new KvEntry(
            new KvKey(entry.Key.Memory),
            entry.Value.Memory,
            entry.Number,
            entry.DeadlineMs
        ));
        return new KvPage(
            [.. entries],
            reply.HasNext ? new KvKey(reply.Next.Memory) : default(KvKey?)
        );
    }

    /// <summary>
    /// Opens a snapshot for several reads. Returns null if this node owns the partition now.
    /// </summary>
    public async ValueTask<RemoteSnapshot?> SnapshotAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    )
    {
        var response = await client.RequestAsync(
            p,
            ClusterMessages.Snapshot,
            target => new SnapshotRequest
            {
                Target = Stamp(target, how.Generation),
                AtLeast = how.AtLeast,
            },
            SnapshotReply.Parser,
            ct,
            mayRepeat: true
        );
        if (response.IsLocal)
        {
            return null;
        }

        var reply = ReplyOrThrow(response);
        return new RemoteSnapshot(this, p, reply.Snapshot, reply.Number)
        {
            Incarnation = reply.Incarnation,
            Meter = how.Meter,
        };
    }

    /// <summary>
    /// Asks the partition's owner to close a snapshot. A lost request is harmless: the owner closes
    /// idle snapshots when it opens a new one.
    /// </summary>
    public void Close(PartitionId p, ulong snapshot) =>
        client.Peers.Post(
            client.Owners.OwnerOf(p),
            ClusterMessages.SnapshotClose,
            new SnapshotClose { Snapshot = snapshot }
        );

    /// <summary>
    /// Commits to a partition. Returns null if this node owns the partition now and the commit had
    /// no effect.
    /// </summary>
    public async ValueTask<CommitResult?> CommitAsync(
        PartitionId p,
        Commit commit,
        string version,
        bool isRoot,
        CancellationToken ct,
        ulong transaction = 0
    )
    {
        // Copy the bytes, because the caller may reuse the commit object after a cancellation.
        var encoded = ByteString.CopyFrom(commit.Encoded);
        var response = await client.RequestAsync(
            p,
            transaction == 0 ? ClusterMessages.Commit : ClusterMessages.TransactionCommit,
            target => new CommitRequest
            {
                Target = Stamp(target, commit.Generation),
                Commit = encoded,
                Version = version,
                IsRoot = isRoot,
                FollowsEvent = commit.FollowsEvent,
                MayUseReserve = commit.MayUseReserve,
                Transaction = transaction,
                OpenSends = { commit.OpenSends ?? Enumerable.Empty<ulong>() },
            },
            CommitReply.Parser,
            ct,
            mayRepeat: commit.CommandId.IsPresent && transaction == 0
        );
        if (response.Reply is { } reply)
        {
            var result = PartitionCodec.Result(reply);
            return response.MayHaveBegun && IsOwnerFailure(result)
                ? Unknown(
                    result.Reason,
                    result.Code,
                    result.Rejection == CommitRejection.StorageFailed
                )
                : result;
        }

        if (response.MayHaveBegun)
        {
            var cause = response.Failure is null ? null : PartitionCodec.Failure(response.Failure);
            return Unknown(
                response.Reason ?? cause?.Message,
                cause?.Code ?? FailureCode.None,
                cause is { Error: not StorageError.Unavailable }
            );
        }

        if (response.IsLocal)
        {
            return null;
        }

        var code =
            transaction == 0 && response.IsOtherVersion
                ? FailureCode.OtherVersion
                : FailureCode.None;
        return response.Failure is { } failure
            ? throw PartitionCodec.Failure(failure)
            : CommitResult.Rejected(CommitRejection.Unavailable, response.Reason!, code);
    }

    /// <inheritdoc cref="Waverless.Events.IOutboxPeers.WaitForDeliveryAsync"/>
    public async ValueTask<bool> WaitForDeliveryAsync(PartitionId source, ulong revision)
    {
        var response = await client.RequestAsync(
            source,
            ClusterMessages.DeliveryWait,
            target => new DeliveryRequest { Target = target, Revision = revision },
            CommitReply.Parser,
            CancellationToken.None,
            mayRepeat: true
        );
        return response.Reply is not null;
    }

    /// <summary>
    /// Returns whether a commit was rejected because the partition's owner is unavailable, overloaded
    /// or unable to write. An earlier attempt to send the commit may still have taken effect.
    /// </summary>
    public static bool IsOwnerFailure(in CommitResult result) =>
        result.Rejection
            is CommitRejection.Unavailable
                or CommitRejection.Overloaded
                or CommitRejection.Closed
                or CommitRejection.StorageFailed
                or CommitRejection.StorageFull;

    /// <summary>
    /// Streams the changes of a partition for as long as another node owns the partition. If the
    /// partition moves to a third node, the stream continues from that node.
    /// </summary>
    public async IAsyncEnumerable<KvChange> WatchAsync(
        PartitionId p,
        WatchPosition place,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        while (!client.Owners.IsLocal(p))
        {
            place.Restart();
            await using var changes = WatchOnceAsync(p, place.After, ct).GetAsyncEnumerator(ct);
            while (await NextAsync(changes))
            {
                if (place.TryAdvance(changes.Current))
                {
                    yield return changes.Current;
                }
            }

            await Task.Delay(WatchRetryDelay, client.Time, ct);
        }
    }

    /// <summary>
    /// Waits for the next change. Returns false if the connection was lost or the partition has
    /// moved.
    /// </summary>
    private static async ValueTask<bool> NextAsync(IAsyncEnumerator<KvChange> changes)
    {
        try
        {
            return await changes.MoveNextAsync();
        }
        catch (Exception lost) when (lost is IOException or InvalidDataException)
        {
            return false;
        }
    }

    private async IAsyncEnumerable<KvChange> WatchOnceAsync(
        PartitionId p,
        Revision after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var map = client.Owners.Map;
        var stream = await client.Peers.ConnectAsync(
            client.Owners.OwnerOf(p, map),
            ClusterMessages.Watch,
            ct
        );
        await using (stream)
        {
            var request = new WatchRequest
            {
                Target = OwnerClient.TargetOf(p, map),
                After = PartitionCodec.Revision(after),
            };
            PeerFrames.Write(stream.Output, 0, request);
            await stream.Output.FlushAsync(ct);
            var arrived = new Queue<WatchFrame>();
            while (
                await PeerFrames.ReadAsync(
                    stream.Input,
                    (tag, body) => arrived.Enqueue(WatchFrame.Decode(tag, body)),
                    ct
                )
            )
            {
                while (arrived.TryDequeue(out var frame))
                {
                    if (frame.Failure is { } failure)
                    {
                        throw PartitionCodec.Failure(failure);
                    }

                    if (frame.Refusal is { } refusal)
                    {
                        client.Owners.TryUpdate(Placement.PlacementMap.FromWire(refusal.Map));
                        yield break;
                    }

                    yield return frame.Change!;
                }
            }
        }
    }

    private static void RecordFetched(in ReadOptions how, int bytes)
    {
        if (bytes > 0)
        {
            how.Meter?.AddFetched(bytes);
        }
    }

    private static Target Stamp(Target target, long generation)
    {
        target.Generation = generation;
        return target;
    }

    private static CommitResult Unknown(string? reason, FailureCode code, bool hasStoreFailed) =>
        new(
            CommitStatus.Unknown,
            default,
            Reason: reason ?? "The connection was lost before the partition's owner responded."
        )
        {
            Code = code == FailureCode.None && !hasStoreFailed ? FailureCode.OwnerLost : code,
        };

    private static T ReplyOrThrow<T>(in OwnerResponse<T> response)
        where T : class =>
        response.Reply
        ?? throw (
            response.Failure is { } failure
                ? PartitionCodec.Failure(failure)
                : new StorageException(StorageError.Unavailable, response.Reason!)
        );
}

/// <summary>A snapshot of a partition that another node keeps open.</summary>
internal sealed class RemoteSnapshot(
    RemotePartitions remote,
    PartitionId partition,
    ulong id,
    ulong number
) : IReadSnapshot, ISnapshotIncarnation
{
    private int _closes;

    public ulong Number => number;

    public required uint Incarnation { get; init; }

    /// <inheritdoc cref="ReadOptions.Meter"/>
    public IFetchMeter? Meter { get; init; }

    public async ValueTask<KvRead> GetAsync(
        KvKey key,
        KeyArea area,
        IBufferWriter<byte> into,
        CancellationToken ct
    ) =>
        await remote.GetAsync(
            partition,
            key,
            new ReadOptions(0, area) { Meter = Meter },
            into,
            ct,
            id
        ) ?? throw Moved();

    public async ValueTask<KvPage> ScanAsync(KvRange range, KeyArea area, CancellationToken ct) =>
        await remote.ScanAsync(partition, range, new ReadOptions(0, area) { Meter = Meter }, ct, id)
        ?? throw Moved();

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _closes, 1) == 0)
        {
            remote.Close(partition, id);
        }
    }

    private StorageException Moved() =>
        new(StorageError.Unavailable, $"{partition} moved while its snapshot was being read.");
}
