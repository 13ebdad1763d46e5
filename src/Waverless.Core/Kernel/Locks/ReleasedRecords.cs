using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>
/// Tracks the records of released locks in one partition. The next commit that takes a lock deletes
/// these records. If no such commit follows, each record is deleted when its lease expires.
/// </summary>
internal sealed class ReleasedRecords
{
    /// <summary>
    /// Maximum number of lock records that are queued for deletion. If the queue is full, its
    /// oldest entry is dropped. That record stays in the store until its lease expires.
    /// </summary>
    public const int WaitingMax = 512;

    private readonly Lock _lock = new();
    private readonly Queue<byte[]> _waiting = [];

    public void Add(byte[] key)
    {
        lock (_lock)
        {
            if (_waiting.Count == WaitingMax)
            {
                _waiting.Dequeue();
            }

            _waiting.Enqueue(key);
        }
    }

    public void TakeInto(Commit commit)
    {
        lock (_lock)
        {
            while (_waiting.TryDequeue(out var record))
            {
                commit.Delete(record, KeyArea.System);
            }
        }
    }
}
