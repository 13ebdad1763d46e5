namespace Waverless.Kv;

/// <summary>A storage engine that finds the partitions of an app without listing all partitions.</summary>
internal interface IPartitionIndex
{
    /// <summary>Returns an app's part of <see cref="IStorageEngine.Partitions"/>, by number.</summary>
    List<PartitionId> FindPartitions(string app);
}

internal static class PartitionIndexExtensions
{
    /// <inheritdoc cref="IPartitionIndex.FindPartitions"/>
    public static List<PartitionId> PartitionsOf(this IStorageEngine engine, string app) =>
        engine.As<IPartitionIndex>()?.FindPartitions(app)
        ?? [.. engine.Partitions.Where(id => id.App == app).OrderBy(id => id.Number)];
}
