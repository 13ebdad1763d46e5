using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>This node's copy of a partition, from its load until the node gives it up. Thread-safe.</summary>
internal sealed class PartitionCopy(LogHead head, PartitionKeys keys)
{
    private volatile Func<IKeyspaceView>? _openView;
    private volatile bool _isClosed;

    public LogHead Head => head;

    public int Number => head.Partition.Number;

    public bool IsClosed => _isClosed;

    public bool IsOpen => _openView is not null && !_isClosed;

    public string ClosedReason => $"This node does not serve {head.Partition}.";

    public void Open(Func<IKeyspaceView> openView) => _openView ??= openView;

    public void Close() => _isClosed = true;

    /// <exception cref="StorageException">The copy is not open.</exception>
    public CopySnapshot Read()
    {
        var view = _openView?.Invoke();
        try
        {
            // Checked afterwards, because the snapshot of a copy that is being deleted lacks values.
            return view is null || _isClosed
                ? throw new StorageException(StorageError.Unavailable, ClosedReason)
                : new(view, keys);
        }
        catch
        {
            view?.Dispose();
            throw;
        }
    }
}

/// <summary>The confirmed values of a partition, without those that a repartitioning hides.</summary>
internal sealed class CopySnapshot(IKeyspaceView view, PartitionKeys keys) : IDisposable
{
    public PartitionFence? Fence { get; } = HiddenRecords.FenceIn(view, keys);

    public bool Hides(byte[] key) =>
        Fence is { IsMoving: true }
        && new HiddenRecords(view, keys, Fence.Hidden).Contains(KeyArea.Data, key);

    /// <summary>Returns a value with its header. Null if there is none.</summary>
    public byte[]? Find(byte[] key)
    {
        using var stored = view.Pin(FullKey(key));
        return stored.IsFound && !Hides(key) ? stored.Bytes.ToArray() : null;
    }

    /// <summary>Returns the next keys with a prefix of UTF-8 text, including hidden keys.</summary>
    public List<byte[]> ListKeys(byte[] prefix, byte[] from, int countMax)
    {
        var found = new List<byte[]>();
        using var cursor = view.OpenCursor(FullKey(from), FullKey([.. prefix, byte.MaxValue]));
        while (found.Count < countMax && cursor.MoveNext())
        {
            found.Add(cursor.Key[PartitionKeys.PrefixBytes..].ToArray());
        }

        return found;
    }

    public void Dispose() => view.Dispose();

    private byte[] FullKey(byte[] key)
    {
        var full = new byte[PartitionKeys.PrefixBytes + key.Length];
        keys.Value(full, KeyArea.Data, key);
        return full;
    }
}
