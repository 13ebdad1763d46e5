using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>The record that gives a partition's change log the default limits on its size and age.</summary>
/// <remarks>
/// A partition gets the record with its first commit. Partitions of earlier releases lack the record, and
/// may have logs that the default limits would cut.
/// </remarks>
internal static class DefaultLimitsMark
{
    // The key sorts after the floor's key, which is the bare prefix.
    private const int KeyBytes = PartitionKeys.PrefixBytes + 1;

    public static bool Exists(IKeyspaceView keyspace, PartitionKeys keys)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        WriteKey(key, keys);
        return keyspace.GetHead(key, []) >= 0;
    }

    public static void AddTo(RecordBatch batch, PartitionKeys keys)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        WriteKey(key, keys);
        batch.Put(key, [1]);
    }

    private static void WriteKey(Span<byte> key, PartitionKeys keys) =>
        keys.Prefix(key, KeySpace.ChangeLogFloor)[0] = 1;
}
