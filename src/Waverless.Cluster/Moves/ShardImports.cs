using Google.Protobuf;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Routing;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Messaging;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Receives shards from other nodes. The number of imports is limited, and imports without progress
/// are discarded.
/// </summary>
internal sealed class ShardImports(MoveParts parts, PartitionCopies copies, Func<bool> takesShards)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, ShardImport> _imports = [];
    private int _isBeginning;

    public void Serve(PeerRequests requests)
    {
        requests.OnRequest(ClusterMessages.ImportBegin, ImportBegin.Parser, BeginAsync);
        requests.OnRequest(ClusterMessages.ImportChunk, ImportChunk.Parser, ChunkAsync);
        requests.OnRequest(ClusterMessages.ImportFinish, ImportFinish.Parser, FinishAsync);
        requests.OnPost(ClusterMessages.ImportAbort, AbortAsync);
    }

    /// <summary>Returns whether a partition is being moved to this node.</summary>
    public bool Expects(PartitionId partition)
    {
        lock (_lock)
        {
            return _imports.Values.Any(import => import.Contains(partition));
        }
    }

    /// <summary>Discards stalled imports.</summary>
    /// <remarks>
    /// The node first registers again in the metadata store, which aborts moves that have finished
    /// copying but have not yet updated the placement map. A stalled move therefore cannot complete
    /// after its import is discarded.
    /// </remarks>
    /// <exception cref="StorageException">
    /// The store has failed, or the metadata is unavailable.
    /// </exception>
    public async Task SweepAsync(CancellationToken ct)
    {
        if (!HasIdle())
        {
            return;
        }

        await AcquireLockAsync(ct);
        try
        {
            await parts.Follower.RegisterAsync(ct);
            lock (_lock)
            {
                foreach (var (move, import) in _imports.ToList())
                {
                    if (!IsIdle(import))
                    {
                        continue;
                    }

                    if (!import.Shards.Any(IsOwn))
                    {
                        Discard(move, import);
                    }
                    else if (import.IsFinished)
                    {
                        // This node now owns some of the import's shards, so remove the import but
                        // keep its data. ShardKeeper later deletes the partitions that this node does
                        // not own.
                        _imports.Remove(move);
                    }
                }
            }
        }
        finally
        {
            ReleaseLock();
        }
    }

    private bool HasIdle()
    {
        lock (_lock)
        {
            return _imports.Values.Any(IsIdle);
        }
    }

    private bool IsIdle(ShardImport import) =>
        parts.Time.GetElapsedTime(import.LastActivity) > parts.Peers.Deadlines.ImportIdleTimeout;

    /// <summary>Acquires the lock that is needed to start or discard imports.</summary>
    private ValueTask<bool> AcquireLockAsync(CancellationToken ct) =>
        new Poll(parts.Time, MoveLimits.GatePollInterval).UntilAsync(
            () => Interlocked.Exchange(ref _isBeginning, 1) == 0,
            ct
        );

    private void ReleaseLock() => Interlocked.Exchange(ref _isBeginning, 0);

    private async ValueTask<TransportReply> BeginAsync(
        NodeId from,
        ImportBegin request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        var shards = request.Shards.Select(shard => (int)shard).ToHashSet();
        await AcquireLockAsync(ct);
        try
        {
            if (_imports.ContainsKey(request.Move))
            {
                return PeerCodec.Reply(new ImportReply());
            }

            if (!parts.IsReady || !takesShards())
            {
                return Refuse("the node is not currently accepting shards");
            }

            if (shards.Any(shard => (uint)shard >= Shards.Count || IsOwn(shard)))
            {
                return Refuse("the node already owns some of the shards");
            }

            if (!MakeRoom(shards))
            {
                return Refuse($"the node is already the target of {MoveLimits.ImportsMax} moves");
            }

            if (parts.PartitionsOf(shards).Count > 0)
            {
                // An unfinished earlier move left partitions of these shards on this node. Deleting
                // the partitions is safe only if that move can no longer complete. So register again,
                // which aborts moves that have finished copying but have not yet updated the map.
                await parts.Follower.RegisterAsync(ct);
                if (shards.Any(IsOwn))
                {
                    return Refuse("the node already owns some of the shards");
                }

                RemoveFinished(import => import.Shards.Any(shards.Contains));
                foreach (var partition in parts.PartitionsOf(shards))
                {
                    if (!await copies.OwnerHasDataAsync(partition, from, ct))
                    {
                        return Refuse(
                            $"node {from} did not confirm that it has all the data for {partition}"
                        );
                    }

                    parts.Transfer.Delete(partition);
                }
            }

            lock (_lock)
            {
                var now = parts.Time.GetTimestamp();
                _imports.Add(request.Move, new ShardImport(parts.Transfer, shards, now));
            }

            parts.OnStep(MoveStep.ImportBegun);
            return PeerCodec.Reply(new ImportReply());
        }
        catch (StorageException failure)
        {
            return PeerCodec.Fail(PartitionCodec.Failure(failure));
        }
        finally
        {
            ReleaseLock();
        }
    }

    private ValueTask<TransportReply> ChunkAsync(
        NodeId from,
        ImportChunk chunk,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        Step(
            chunk.Move,
            MoveStep.ImportWritten,
            import => import.Write(chunk, parts.Time.GetTimestamp())
        );

    private ValueTask<TransportReply> FinishAsync(
        NodeId from,
        ImportFinish request,
        TimeSpan? timeout,
        CancellationToken ct
    ) =>
        Step(
            request.Move,
            MoveStep.ImportFinished,
            import => import.Finish(request.Partitions, parts.Time.GetTimestamp())
        );

    private ValueTask AbortAsync(NodeId from, TransportMessage message)
    {
        try
        {
            var move = Waverless
                .Cluster.Messages.Wire.ImportAbort.Parser.ParseFrom(message.Body)
                .Move;
            lock (_lock)
            {
                if (_imports.TryGetValue(move, out var import) && !import.Shards.Any(IsOwn))
                {
                    Discard(move, import);
                }
            }
        }
        catch (Exception failure)
            when (failure is InvalidProtocolBufferException or StorageException)
        {
            // The remaining data is deleted by the next move of the shards, or after the next
            // start.
        }

        return default;
    }

    private ValueTask<TransportReply> Step(
        ulong move,
        MoveStep which,
        Func<ShardImport, string?> step
    )
    {
        try
        {
            lock (_lock)
            {
                if (!_imports.TryGetValue(move, out var import))
                {
                    return new(Refuse("the move is unknown"));
                }

                if (step(import) is { } reason)
                {
                    Discard(move, import);
                    return new(Refuse(reason));
                }

                parts.OnStep(which);

                // Send the revision of this node's registration. The source node commits the move
                // only if that revision is unchanged. So the move fails if this node registers again.
                var reply = new ImportReply { Greeting = parts.Follower.Registration };
                return new(PeerCodec.Reply(reply));
            }
        }
        catch (StorageException failure)
        {
            return new(PeerCodec.Fail(PartitionCodec.Failure(failure)));
        }
    }

    /// <summary>
    /// Discards unfinished imports that have stalled or that include any of the given shards.
    /// Returns false if there are still too many imports.
    /// </summary>
    private bool MakeRoom(HashSet<int> shards)
    {
        lock (_lock)
        {
            foreach (var (move, import) in _imports.ToList())
            {
                if (!import.IsFinished && (IsIdle(import) || import.Shards.Any(shards.Contains)))
                {
                    Discard(move, import);
                }
            }

            return _imports.Values.Count(import => !import.IsFinished) < MoveLimits.ImportsMax;
        }
    }

    /// <summary>
    /// Removes finished imports whose shards this node now owns. Other finished imports are kept,
    /// because their moves may still succeed.
    /// </summary>
    public void RemoveOwned() => RemoveFinished(import => import.Shards.All(IsOwn));

    private void RemoveFinished(Func<ShardImport, bool> which)
    {
        lock (_lock)
        {
            foreach (var (move, import) in _imports.ToList())
            {
                if (import.IsFinished && which(import))
                {
                    _imports.Remove(move);
                }
            }
        }
    }

    private void Discard(ulong move, ShardImport import)
    {
        _imports.Remove(move);
        import.Discard();
    }

    private bool IsOwn(int shard) => parts.Owners.Map.Owners[shard] == parts.Owners.Self;

    private static TransportReply Refuse(string reason) =>
        PeerCodec.Refuse(Refusal.Types.Code.NotReady, reason);
}
