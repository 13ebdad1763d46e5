using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Engine;

/// <summary>Creates partitions without the <see cref="DefaultLimitsMark"/>, like earlier releases.</summary>
internal static class EarlierPartition
{
    public static async Task CreateAsync(IPartitionTransfer target, PartitionId partition)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var source = new MemoryStorageEngine();
        await source.OpenAsync(new RecordingListener(), TimeProvider.System, ct);
        var commit = new Commit();
        commit.Put("first"u8, "1"u8);
        Assert.True((await source.CommitAsync(partition, commit, ct)).IsCommitted);
        Move(source, target, partition, IsNotMark);
    }

    /// <summary>Copies the records of a partition that match a filter.</summary>
    public static void Move(
        IPartitionTransfer source,
        IPartitionTransfer target,
        PartitionId partition,
        Predicate<MovedRecord> filter
    )
    {
        using var export = source.Export(partition);
        var records = new List<MovedRecord>();
        export.ReadNext(records, int.MaxValue);
        var import = target.Import(partition, export.Incarnation);
        import.Write(records.FindAll(filter));
        import.Complete();
    }

    private static bool IsNotMark(MovedRecord record) =>
        record.Key.Span is not [(byte)KeySpace.ChangeLogFloor, 1];
}
