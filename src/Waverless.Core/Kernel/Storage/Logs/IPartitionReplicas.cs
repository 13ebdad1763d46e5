namespace Waverless.Kv.Logs;

/// <summary>
/// An engine's copies of partitions that it does not serve. <see cref="ILoggedEngine.LoadAsync"/> reads only
/// the entries that such a replica lacks. Thread-safe.
/// </summary>
internal interface IPartitionReplicas
{
    /// <summary>The partitions with a replica, or whose entries the log may keep for this node.</summary>
    List<PartitionId> Ids { get; }

    /// <summary>Creates or updates a partition's replica. False if the engine has the partition.</summary>
    /// <exception cref="StorageException">The database or the disk has failed.</exception>
    Task<bool> FollowAsync(LogHead head, CancellationToken ct);

    /// <summary>Turns a partition whose shard is fenced into a replica, if its copy equals the log.</summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    void Demote(PartitionId partition);

    /// <summary>Deletes a replica.</summary>
    /// <exception cref="StorageException">The database or the disk has failed.</exception>
    Task UnfollowAsync(PartitionId partition, CancellationToken ct);
}
