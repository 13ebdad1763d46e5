using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Relocation;

/// <summary>The records of a snapshot that belong to another layout of the app.</summary>
internal sealed class HiddenRecords(IKeyspaceView view, PartitionKeys keys, RelocationMark mark)
{
    /// <summary>Returns the fence of a partition. Null if the partition has none.</summary>
    public static PartitionFence? FenceIn(IKeyspaceView view, PartitionKeys keys)
    {
        using var stored = view.Pin(FullKey(keys, PartitionFence.Key));
        return stored.IsFound ? PartitionFence.Decode(StoredValue.Bytes(stored.Bytes)) : null;
    }

    public static bool IsClosedIn(IKeyspaceView view, PartitionKeys keys)
    {
        using var stored = view.Pin(FullKey(keys, DataScope.AppFenceKey));
        return stored.IsFound && DataScope.ReadFence(StoredValue.Bytes(stored.Bytes)).IsClosed;
    }

    public static long GenerationIn(IKeyspaceView view, PartitionKeys keys)
    {
        using var stored = view.Pin(FullKey(keys, AppGeneration.Key));
        return stored.IsFound
            ? AppGeneration.Decode(StoredValue.Bytes(stored.Bytes))
            : AppGeneration.None;
    }

    /// <summary>Returns the hidden records of a snapshot. Null if there are none.</summary>
    /// <exception cref="StorageException">An outdated layout has selected the partition.</exception>
    public static HiddenRecords? In(IKeyspaceView view, PartitionKeys keys, PartitionId partition)
    {
        var fence = FenceIn(view, keys);
        fence?.ThrowIfRejected(partition);
        return fence is { IsMoving: true } ? new HiddenRecords(view, keys, fence.Hidden) : null;
    }

    public bool Contains(KeyArea area, ReadOnlySpan<byte> key) =>
        RelocationMarks.CanMove(area, key)
        && view.GetHead(FullKey(keys, RelocationMarks.KeyOf(mark, area, key)), []) >= 0;

    private static byte[] FullKey(PartitionKeys keys, ReadOnlySpan<byte> key)
    {
        var full = new byte[PartitionKeys.PrefixBytes + key.Length];
        keys.Value(full, KeyArea.System, key);
        return full;
    }
}
