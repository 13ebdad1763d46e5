using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Placement;
using Waverless.Concurrency;
using Waverless.Kv;
using PlacementMap = Waverless.Cluster.Placement.PlacementMap;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Keeps this node's placement map and node list up to date with the cluster's metadata.
/// </summary>
/// <param name="store">The cluster's metadata.</param>
/// <param name="owners">Receives each new map.</param>
/// <param name="recovery">Restores maps that the metadata has lost.</param>
/// <param name="entry">Puts the node into service.</param>
/// <param name="bootId">Identifies this start of the node.</param>
/// <param name="life">Restarts all loops that watch the metadata.</param>
/// <param name="time">The clock of the node.</param>
/// <param name="health">Receives the outcome of each attempt to read the map.</param>
/// <param name="logger">The logger.</param>
internal sealed class MapFollower(
    MapStore store,
    PartitionOwners owners,
    MapRecovery recovery,
    ClusterEntry entry,
    ulong bootId,
    MetadataRestartSignal life,
    TimeProvider time,
    BackgroundHealth health,
    ILogger logger
)
{
    private const string Subject = "placement map";

    private readonly TaskCompletionSource _caughtUp = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private ImmutableDictionary<NodeId, MemberEntry> _members = ImmutableDictionary<
        NodeId,
        MemberEntry
    >.Empty;
    private ulong _registration;

    // Epoch of the placement map that the previous call of HasLostChangesAsync read from the
    // metadata.
    private ulong _lastStoredEpoch;
    private long _lastIncrement = time.GetTimestamp();

    // Whether the cluster's metadata had no placement map when this node started.
    private bool _hadNoMap;

    public MapStore Store => store;

    /// <summary>
    /// Revision of the node's latest registration in the metadata. 0 if it has not registered yet.
    /// </summary>
    public ulong Registration => Volatile.Read(ref _registration);

    /// <summary>
    /// Whether the node is in service and has read the placement map from the cluster's metadata
    /// since the node started.
    /// </summary>
    public bool IsSynced { get; private set; }

    /// <summary>The record of each node, as stored in the cluster's metadata.</summary>
    public ImmutableDictionary<NodeId, MemberEntry> Members => Volatile.Read(ref _members);

    /// <summary>
    /// Completes when the placement map has been read for the first time, or after
    /// <see cref="SkipCatchUp"/>.
    /// </summary>
    public Task CaughtUp => _caughtUp.Task;

    /// <summary>
    /// The reason why the node serves none of its data. Null if the node serves its data.
    /// </summary>
    public StoreLoss? Loss => entry.Loss;

    /// <summary>
    /// Whether this node has restored a placement map that was lost from the cluster's metadata.
    /// </summary>
    public bool HasRestoredMap => recovery.HasRestoredMap;

    /// <summary>
    /// Nodes that must start before the first placement map of a new cluster is created.
    /// </summary>
    public ImmutableArray<NodeId> Awaited => recovery.Awaited;

    /// <summary>Raised after the placement map or the list of nodes may have changed.</summary>
    public event Action? Changed;

    /// <summary>Completes <see cref="CaughtUp"/> without waiting for the placement map.</summary>
    public void SkipCatchUp() => _caughtUp.TrySetResult();

    /// <summary>Follows the metadata until the token is cancelled.</summary>
    public Task RunAsync(CancellationToken ct) =>
        MetadataLoop.RunAsync(
            FollowAsync,
            failure =>
            {
                Log.MapUnreachable(logger, failure.Message);
                health.Fail(ClusterWork.Metadata, Subject, failure.Message);
            },
            MoveLimits.RetryDelay,
            life,
            time,
            ct
        );

    /// <summary>
    /// Runs the periodic checks. Restarts the metadata watches if this node is out of sync. Also
    /// increments the node's start counter at intervals, so that an outdated copy of the node's store
    /// can be recognized by its lower counter.
    /// </summary>
    public async Task CheckAsync(CancellationToken ct)
    {
        try
        {
            var every =
                MoveLimits.CounterInterval + (MoveLimits.CounterIntervalPerNode * Members.Count);
            if (time.GetElapsedTime(_lastIncrement) > every)
            {
                _lastIncrement = time.GetTimestamp();
                await entry.IncrementStartAsync(ct);
            }

            if (Registration != 0 && await HasLostChangesAsync(ct))
            {
                life.Restart();
            }
        }
        catch (StorageException)
        {
            // The metadata is unavailable. The loops that watch the metadata already log this error.
        }
    }

    /// <summary>
    /// Returns whether this node is out of sync with the metadata store. There are two cases: the
    /// store was rolled back, or the node has missed a placement map. A map counts as missed if the
    /// previous check found it and the node still has an older one.
    /// </summary>
    private async Task<bool> HasLostChangesAsync(CancellationToken ct)
    {
        var greeting = Registration;
        var isOther =
            await store.GetRegistrationAsync(owners.Self, ct) != greeting
            && Registration == greeting;
        var own = owners.Map.Epoch;
        var stored = (await store.FindMapAsync(ct))?.Map.Epoch ?? 0;
        var isBehind = own < _lastStoredEpoch;
        _lastStoredEpoch = stored;
        return isOther || isBehind || stored < own;
    }

    /// <summary>
    /// Registers the node again, which aborts moves to or from this node that have finished copying
    /// but have not yet updated the placement map. Then reads the current placement map.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task RegisterAsync(CancellationToken ct)
    {
        var position = await store.RegisterAsync(owners.Self, bootId, ct);
        Volatile.Write(ref _registration, position.Number);
        if (await store.FindMapAsync(ct) is { } found)
        {
            owners.TryUpdate(found.Map);
        }
    }

    private async Task FollowAsync(CancellationToken ct)
    {
        _hadNoMap = _hadNoMap || (!entry.IsEntered && await store.FindMapAsync(ct) is null);
        var hasGreeted = !entry.IsEntered && await entry.HasLostStoreAsync(ct);
        var map = await recovery.RestoreAsync(ct);
        await using var patience = map is null ? StartFirstMapTimer() : null;
        if (map is null)
        {
            entry.MarkStoreUsed();
            if (owners.Self == owners.Coordinator)
            {
                // Restore the node records first, because a node counts as ready as soon as it has
                // the placement map.
                await entry.RestoreAsync(Members, isCoordinator: true, ct);
                map = await recovery.CreateAsync(ct);
            }
        }

        if (map is not null)
        {
            await EnterAsync(map, hasGreeted, ct);
        }

        // Register even if there is no placement map yet: the coordinator needs the registration to
        // create the first map. The reads below see all changes before the registration, and the
        // watch sees all later changes.
        var position = await store.RegisterAsync(owners.Self, bootId, ct);
        Volatile.Write(ref _registration, position.Number);
        await entry.RestoreAsync(Members, owners.Self == owners.Coordinator, ct);
        foreach (var member in await store.MembersAsync(ct))
        {
            UpdateMember(member);
        }

        if (map is not null && await store.FindMapAsync(ct) is { } found)
        {
            ApplyMap(found.Map);
        }

        health.Clear(ClusterWork.Metadata, Subject);
        Changed?.Invoke();
        await foreach (var change in store.WatchAsync(position, ct))
        {
            await ApplyAsync(change, ct);
        }
    }

    /// <summary>
    /// Starts a timeout for the first placement map of a new cluster. The timeout prevents a
    /// deadlock: the map may need other nodes that start only after this node is ready.
    /// </summary>
    private ITimer StartFirstMapTimer() =>
        time.CreateTimer(
            static follower => ((MapFollower)follower!).SkipCatchUp(),
            this,
            MoveLimits.FirstMapTimeout,
            Timeout.InfiniteTimeSpan
        );

    private async Task EnterAsync(PlacementMap map, bool hasGreeted, CancellationToken ct)
    {
        if (entry.Loss is not null || (entry.IsEntered && map.HasSameHistory(owners.Map)))
        {
            return;
        }

        // To detect data loss, the node must know whether it has run in this cluster before.
        // Normally, its old registration shows that. But if the placement map was missing at
        // startup, the registration may have been lost with the map. In that case, assume that the
        // node has run before, unless the cluster is new.
        var wasHere = _hadNoMap ? !await store.IsOriginalAsync(ct) : hasGreeted;
        await entry.EnterAsync(map, wasHere, ct);
        if (entry.Loss is { } loss)
        {
            owners.Suspend(loss.Text);
        }
    }

    private async Task ApplyAsync(KvChange change, CancellationToken ct)
    {
        var key = change.Key.ToString();
        if (change.Value is not { } value)
        {
            return;
        }

        if (key == MoveKeys.Map && MapCodec.Decode(value.Span) is { } map)
        {
            await EnterAsync(map, hasGreeted: false, ct);
            ApplyMap(map);
        }
        else if (
            key.StartsWith(MoveKeys.MemberPrefix, StringComparison.Ordinal)
            && MapCodec.DecodeMember(value.Span) is { } member
        )
        {
            UpdateMember(member);
        }
        else
        {
            return;
        }

        Changed?.Invoke();
    }

    private void ApplyMap(PlacementMap map)
    {
        if (!owners.TryUpdate(map) && !map.HasSameHistory(owners.Map))
        {
            // The two maps have different History ids, so their epochs cannot be compared. Use the
            // new map regardless of its epoch. The switch is safe, because EnterAsync has checked
            // this node's store for data loss. A node that has lost data serves nothing unless the
            // loss was accepted.
            owners.Adopt(map);
        }

        IsSynced = entry.IsEntered && entry.Loss is null;
        _caughtUp.TrySetResult();
    }

    private void UpdateMember(MemberEntry member) =>
        Volatile.Write(ref _members, _members.SetItem(new NodeId(member.Node), member));
}
