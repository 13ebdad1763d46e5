using System.Buffers;
using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Placement;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.Cluster.Routing;

/// <summary>
/// Storage engine for a whole cluster. Sends each read and write to the node that owns the
/// partition. Uses the local engine if this node is the owner.
/// </summary>
internal sealed class RoutedEngine(
    IStorageEngine inner,
    PartitionOwners owners,
    RemotePartitions remote,
    RoutingGate gate,
    ClusterSecret secret,
    Func<string, string?> versionOf,
    AppCatalog catalog,
    CommandIds? ids = null
) : IStorageEngine, ITokenSecret, ISharedTokenSecret, IDeferredWork, IEarlyEvents, IPartitionIndex
{
    /// <summary>
    /// Maximum number of times that a commit is repeated because the local engine rejected it.
    /// </summary>
    private const int RefusalsMax = 3;

    public IStorageEngine Inner => inner;

    /// <summary>Null unless the cluster shares a database.</summary>
    public OpenTransactions? Transactions { get; init; }

    public ReadOnlyMemory<byte> TokenSecret => inner.As<ITokenSecret>()!.TokenSecret;

    public ValueTask<ReadOnlyMemory<byte>?> SharedTokenSecretAsync(CancellationToken ct) =>
        secret.GetAsync(this, ct);

    public int Watches => inner.As<IDeferredWork>()?.Watches ?? 0;

    public DeferredCounts DeferredIn(PartitionId partition) =>
        inner.As<IDeferredWork>() is { } work && owners.IsLocal(partition)
            ? work.DeferredIn(partition)
            : default;

    public bool AnnouncesEarly => inner is IEarlyEvents { AnnouncesEarly: true };

    public bool SharesSyncs => inner is IEarlyEvents { SharesSyncs: true };

    public ValueTask ConfirmAsync(PartitionId partition, ulong revision, CancellationToken ct) =>
        inner is IEarlyEvents early ? early.ConfirmAsync(partition, revision, ct) : default;

    public StorageCapabilities Capabilities => inner.Capabilities;

    public uint Incarnation => inner.Incarnation;

    /// <summary>
    /// The partitions that this node serves. The engine may also contain copies of partitions that
    /// have moved away.
    /// </summary>
    public IReadOnlyCollection<PartitionId> Partitions =>
        [.. inner.Partitions.Where(owners.IsServed)];

    public List<PartitionId> FindPartitions(string app) =>
        inner.PartitionsOf(app).FindAll(owners.IsServed);

    public async ValueTask OpenAsync(
        ICommitListener listener,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await inner.OpenAsync(listener, time, ct);
        inner.As<IStoreIdentity>()?.UseTimeBasedRevisions();
    }

    public ValueTask<KvRead> GetAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        how = Stamp(p, how);
        var changes = owners.Changes;
        if (!owners.CanRead(p))
        {
            return GetRemoteAsync(p, key, how, into, ct);
        }

        var reading = inner.GetAsync(p, key, how, into, ct);
        return reading.IsCompletedSuccessfully && owners.Changes == changes
            ? reading
            : ConfirmAsync(p, key, how, into, reading, ct);
    }

    public ValueTask<KvPage> ScanAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct
    ) =>
        owners.CanRead(p)
            ? ScanLocalAsync(p, range, Stamp(p, how), ct)
            : ScanRemoteAsync(p, range, Stamp(p, how), ct);

    public ValueTask<CommitResult> CommitAsync(PartitionId p, Commit commit, CancellationToken ct)
    {
        commit.Generation = GenerationOf(p, commit.WriterGeneration);

        // A commit in a database transaction is never repeated, and could not be staged with an id.
        if (ids is not null && !commit.CommandId.IsPresent && commit.Transaction is null)
        {
            commit.SetCommandId(ids.Next(p));
        }

        if (
            !owners.IsServed(p)
            || owners.Outage is not null
            || commit.Ownership is { HasEnded: true }
        )
        {
            return CommitRemoteAsync(p, commit, ct);
        }

        var committing = inner.CommitAsync(p, commit, ct);
        return
            committing is { IsCompletedSuccessfully: true, Result: var result }
            && !MustRepeat(commit, result)
            ? committing
            : AwaitCommitAsync(p, commit, committing, ct);
    }

    public async IAsyncEnumerable<KvChange> WatchAsync(
        PartitionId p,
        Revision after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var place = new WatchPosition(after);
        while (true)
        {
            await foreach (var change in remote.WatchAsync(p, place, ct))
            {
                yield return change;
            }

            await gate.EnterAsync(p, ct);
            place.Restart();
            if (!owners.IsLocal(p))
            {
                continue;
            }

            // This loop ends when the partition moves to another node.
            await foreach (var change in inner.WatchAsync(p, place.After, ct))
            {
                if (place.TryAdvance(change))
                {
                    yield return change;
                }
            }

            ct.ThrowIfCancellationRequested();
        }
    }

    public ValueTask<IReadSnapshot> SnapshotAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    ) =>
        owners.CanRead(p)
            ? inner.SnapshotAsync(p, Stamp(p, how), ct)
            : SnapshotRemoteAsync(p, Stamp(p, how), ct);

    public ValueTask<IReadOnlyList<ExpiringKey>> ReadExpiringAsync(
        PartitionId p,
        long fromMs,
        long untilMs,
        int limit,
        CancellationToken ct
    )
    {
        ThrowIfRemote(p, "its deadlines");
        return inner.ReadExpiringAsync(p, fromMs, untilMs, limit, ct);
    }

    public ValueTask<IReadOnlyList<StoredEvent>> ReadEventsAsync(
        PartitionId p,
        EventQuery query,
        EventPosition after,
        int limit,
        CancellationToken ct
    )
    {
        ThrowIfRemote(p, "its events");
        return inner.ReadEventsAsync(p, query, after, limit, ct);
    }

    public ValueTask<IReadOnlyList<string>> ReadEventFunctionsAsync(
        PartitionId p,
        EventState state,
        CancellationToken ct
    )
    {
        ThrowIfRemote(p, "its events");
        return inner.ReadEventFunctionsAsync(p, state, ct);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private ReadOptions Stamp(PartitionId p, ReadOptions how) =>
        how with
        {
            Generation = GenerationOf(p, how.Generation),
        };

    // The node's own work on an app that it has not loaded, such as key expiry, is valid in any generation.
    private long GenerationOf(PartitionId p, long given) =>
        given != AppGeneration.None ? given
        : p.Epoch != 0 || catalog.Current.Apps.ContainsKey(p.App) ? catalog.GenerationOf(p.App)
        : AppGeneration.None;

    private void ThrowIfRemote(PartitionId p, string what)
    {
        if (!owners.IsLocal(p))
        {
            throw new StorageException(
                StorageError.Unavailable,
                $"{p} is owned by node {owners.OwnerOf(p)}, so {what} can be read only on that node."
            );
        }
    }

    private async ValueTask<IReadSnapshot> SnapshotRemoteAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    )
    {
        while (true)
        {
            // A new owner that has not loaded the partition would return an empty snapshot.
            await gate.EnterAsync(p, ct);
            if (owners.IsServed(p))
            {
                return await inner.SnapshotAsync(p, how, ct);
            }

            if (await remote.SnapshotAsync(p, how, ct) is { } snapshot)
            {
                return snapshot;
            }
        }
    }

    /// <summary>
    /// Checks the result of a local read during which the partition may have moved to another node.
    /// </summary>
    private async ValueTask<KvRead> ConfirmAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        ValueTask<KvRead> reading,
        CancellationToken ct
    )
    {
        var read = await reading;
        if (owners.IsServed(p))
        {
            return read;
        }

        if (!read.Found)
        {
            return await GetRemoteAsync(p, key, how, into, ct);
        }

        // The local value may be outdated, but it is already in the caller's buffer. Read the new
        // owner's value into a separate buffer, and keep the local value only if both have the same
        // revision.
        var again = await GetRemoteAsync(p, key, how, new ArrayBufferWriter<byte>(), ct);
        return again.Number == read.Number
            ? read
            : throw new StorageException(
                StorageError.Unavailable,
                $"{p} moved to another node while '{key}' was being read. Try again."
            );
    }

    /// <summary>
    /// Reads a page in the local engine. The partition may move to another node during the read.
    /// </summary>
    private async ValueTask<KvPage> ScanLocalAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct
    )
    {
        var page = await inner.ScanAsync(p, range, how, ct);
        return owners.IsServed(p) ? page : await ScanRemoteAsync(p, range, how, ct);
    }

    private async ValueTask<KvRead> GetRemoteAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        while (true)
        {
            await gate.EnterAsync(p, ct);
            if (owners.IsServed(p))
            {
                return await GetAsync(p, key, how, into, ct);
            }

            if (await remote.GetAsync(p, key, how, into, ct) is { } read)
            {
                return read;
            }
        }
    }

    private async ValueTask<KvPage> ScanRemoteAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct
    )
    {
        while (true)
        {
            await gate.EnterAsync(p, ct);
            if (owners.IsServed(p))
            {
                return await ScanLocalAsync(p, range, how, ct);
            }

            if (await remote.ScanAsync(p, range, how, ct) is { } page)
            {
                return page;
            }
        }
    }

    /// <summary>
    /// Returns whether a commit must be sent again to the current owner of its partition, which may
    /// have changed. A commit with an unknown outcome is sent again only if it has a command id and is
    /// not part of a database transaction.
    /// </summary>
    private static bool MustRepeat(Commit commit, in CommitResult result) =>
        result.Rejection == CommitRejection.Unavailable
        || (
            result.Status == CommitStatus.Unknown
            && commit.CommandId.IsPresent
            && commit.Transaction is null
        );

    /// <summary>
    /// Waits for a local commit. If <see cref="MustRepeat"/> returns true for the result, sends the
    /// commit again to the partition's current owner.
    /// </summary>
    private async ValueTask<CommitResult> AwaitCommitAsync(
        PartitionId p,
        Commit commit,
        ValueTask<CommitResult> committing,
        CancellationToken ct
    )
    {
        var result = await committing;
        return MustRepeat(commit, result) ? await CommitRemoteAsync(p, commit, ct, result) : result;
    }

    /// <param name="p">The partition.</param>
    /// <param name="commit">The commit.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    /// <param name="first">Result of an earlier attempt. Default if there was none.</param>
    private async ValueTask<CommitResult> CommitRemoteAsync(
        PartitionId p,
        Commit commit,
        CancellationToken ct,
        CommitResult first = default
    )
    {
        // This node's version of the app determines which functions a write triggers. The node that
        // owns the partition must therefore run the same version, unless versionOf returns null.
        var version = commit.MutationCount > 0 ? versionOf(p.App) ?? "" : "";
        var doubt = first.Status == CommitStatus.Unknown ? first : default(CommitResult?);
        if (commit.Basis is { } basis && !await basis.Task)
        {
            return doubt ?? UnconfirmedState.Reject(p);
        }

        // All data that the writer has read is durable, so any copy of the partition can decide.
        commit.Basis = null;
        var began = gate.Time.GetTimestamp();
        for (var tries = 0; ; tries++)
        {
            if (!await gate.TryEnterAsync(p, ct))
            {
                return doubt is { } unknown
                    ? unknown with
                    {
                        Reason = owners.Outage ?? unknown.Reason,
                    }
                    : CommitResult.Rejected(CommitRejection.Unavailable, gate.GetClosedReason(p));
            }

            // A commit that completes events is not forwarded after its partition has moved. The new
            // owner runs those events again, so forwarding would apply their writes twice.
            if (commit.Ownership is { } ownership && (ownership.HasEnded || !owners.IsLocal(p)))
            {
                return doubt
                    ?? CommitResult.Rejected(
                        CommitRejection.Unavailable,
                        $"{p} has moved since the event started. The event will run again."
                    );
            }

            CommitResult? result;
            if (owners.IsServed(p))
            {
                result = await inner.CommitAsync(p, commit, ct);
                if (result is { Rejection: CommitRejection.Unavailable } && tries < RefusalsMax)
                {
                    continue;
                }
            }
            else if (commit.Ownership is not null)
            {
                continue;
            }
            else if (commit.Transaction is not null)
            {
                result = await Transactions!.CommitAsync(p, commit, version, ct);
            }
            else
            {
                result = await remote.CommitAsync(p, commit, version, commit.IsRoot, ct);
            }

            if (result is not { } response)
            {
                // This node owns the partition now.
                continue;
            }

            if (response is { Status: CommitStatus.Rejected, Code: FailureCode.OtherVersion })
            {
                // The nodes activate a version one after the other, and either node can be the first.
                var current = versionOf(p.App) ?? "";
                if (current != version && (commit.CanRebuild || current.Length == 0))
                {
                    return doubt ?? response;
                }

                if (gate.Time.GetElapsedTime(began) > DeployLimits.PhaseTimeout)
                {
                    return doubt ?? response with { Code = FailureCode.None };
                }

                if (current == version)
                {
                    var delay = OwnerRequestLimits.RetryDelays.After(
                        Math.Min(tries + 1, OwnerRequestLimits.TriesMax)
                    );
                    await Task.Delay(delay, gate.Time, doubt is null ? ct : CancellationToken.None);
                }

                version = current;
                continue;
            }

            if (response.Status != CommitStatus.Unknown)
            {
                return RemotePartitions.IsOwnerFailure(response) ? doubt ?? response : response;
            }

            doubt = response;
            if (
                !MustRepeat(commit, response)
                || gate.Time.GetElapsedTime(began) > gate.Deadlines.TakeoverTimeout
            )
            {
                return response;
            }

            await Task.Delay(
                OwnerRequestLimits.InitialRetryDelay,
                gate.Time,
                CancellationToken.None
            );
        }
    }
}
