namespace Waverless.Kv;

/// <summary>A snapshot whose partition can have another incarnation than the node's store.</summary>
internal interface ISnapshotIncarnation
{
    /// <summary>The <see cref="Revision.Incarnation"/> of the partition.</summary>
    uint Incarnation { get; }
}

/// <summary>Reads the revisions of partitions.</summary>
internal static class PartitionRevisions
{
    /// <summary>Returns the last revision of a partition. The default value if it has no commits.</summary>
    public static async ValueTask<Revision> RevisionOfAsync(
        this IStorageEngine engine,
        PartitionId partition,
        CancellationToken ct
    )
    {
        using var snapshot = await engine.SnapshotAsync(partition, default, ct);
        var incarnation = (snapshot as ISnapshotIncarnation)?.Incarnation ?? engine.Incarnation;

        // A partition without commits may not exist yet, so its incarnation is not decided.
        return snapshot.Number == 0
            ? default
            : new Revision(incarnation, partition.Number, snapshot.Number);
    }
}
