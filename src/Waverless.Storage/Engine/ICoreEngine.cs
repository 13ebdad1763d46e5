using Waverless.Apps;
using Waverless.History;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Maintenance;

namespace Waverless.Storage.Engine;

/// <summary>
/// Implements the internal interfaces of the public storage engines by delegating to each engine's
/// <see cref="EngineCore"/>.
/// </summary>
/// <remarks>
/// Public members remain in the engine classes, because moving them here would break the released API.
/// </remarks>
internal interface ICoreEngine
    : IPartitionTransfer,
        IDeferredWork,
        IChangeHistory,
        IStoreIdentity,
        IStoreTimes,
        IPartitionIndex,
        IEarlyEvents,
        ILoggedEngine,
        IObjectEngine,
        IRepartitionable
{
    /// <summary>The opened engine.</summary>
    /// <exception cref="InvalidOperationException">The engine was not opened.</exception>
    EngineCore Core { get; }

    Guid IStoreIdentity.StoreId => Core.Identity.StoreId;

    bool IStoreIdentity.IsNewStore => Core.Identity.IsNew;

    void IStoreIdentity.UseTimeBasedRevisions() => Core.BeginRevisionsByTime();

    long IRepartitionable.GenerationOf(PartitionId partition) =>
        Core.Reader.GenerationOf(partition);

    void IRepartitionable.UseKinds(Plugins plugins) => Core.Kinds = plugins;

    void IObjectEngine.UseObjects(ObjectSettings settings) => Core.Objects.Use(settings);

    bool IObjectEngine.UsesBucket(PartitionId partition) => Core.Objects.UsesBucket(partition);

    void IObjectEngine.DisownObjects() => Core.Objects.Disown();

    int IDeferredWork.Watches => Core.Watches;

    DeferredCounts IDeferredWork.DeferredIn(PartitionId partition) => Core.DeferredIn(partition);

    List<PartitionId> IPartitionIndex.FindPartitions(string app) => Core.PartitionsOf(app);

    long IStoreTimes.NewestMs(PartitionId partition) => Core.NewestMs(partition);

    FutureTimes? IStoreTimes.FindFutureTimes(PartitionId partition, long momentMs) =>
        Core.FindAhead(partition, momentMs);

    KeyChanges IChangeHistory.ReadChanges(
        PartitionId p,
        ReadOnlyMemory<byte> key,
        in ChangeQuery query
    ) => Core.ReadChanges(p, key, query);

    bool IEarlyEvents.AnnouncesEarly => Core.Reader.AnnouncesEarly;

    bool IEarlyEvents.SharesSyncs => Core.Reader.SharesSyncs;

    ValueTask IEarlyEvents.ConfirmAsync(
        PartitionId partition,
        ulong revision,
        CancellationToken ct
    ) => Core.Reader.ConfirmAsync(partition, revision, ct);

    IPartitionReplicas? ILoggedEngine.Replicas => Core.Replicas;

    LogHead? ILoggedEngine.HeadOf(PartitionId partition) => Core.HeadOf(partition);

    Task ILoggedEngine.LoadAsync(LogHead head, CancellationToken ct) => Core.LoadAsync(head, ct);

    IReadOnlyCollection<int> IPartitionTransfer.Fenced => Core.Fenced;

    Task IPartitionTransfer.FenceAsync(int shard) => Core.FenceAsync(shard);

    void IPartitionTransfer.Unfence(int shard) => Core.Unfence(shard);

    IPartitionExport IPartitionTransfer.Export(PartitionId p) => Core.Export(p);

    Revision IPartitionTransfer.LastRevisionOf(PartitionId p) => Core.LastOf(p);

    long IPartitionTransfer.EstimateBytes(PartitionId p) => Core.EstimateBytes(p);

    IPartitionImport IPartitionTransfer.Import(PartitionId p, uint incarnation) =>
        Core.Import(p, incarnation);

    void IPartitionTransfer.Delete(PartitionId p) => Core.Delete(p);

    byte[]? IPartitionTransfer.LoadNodeState() => Core.Recall();

    void IPartitionTransfer.SaveNodeState(ReadOnlySpan<byte> note) => Core.Remember(note);
}
