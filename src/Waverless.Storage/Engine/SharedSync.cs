using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>Joins the batches of several partitions into one write and one sync. Thread-safe.</summary>
/// <remarks>
/// RocksDB combines only the writes of threads that are blocked at the same time, and the thread pool
/// has far fewer threads than a node has partitions.
/// </remarks>
internal sealed class SharedSync(EngineContext context) : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly Queue<GroupWrite> _waiting = new();
    private readonly List<GroupWrite> _taken = [];
    private readonly RecordBatch _joined = new();
    private volatile bool _isBusy;

    /// <summary>Whether a write is running or queued.</summary>
    public bool IsContended => _isBusy || context.IsWriting;

    /// <summary>Number of queued batches. Each partition has at most one.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count;
            }
        }
    }

    /// <summary>
    /// Writes a batch on the caller's thread. If another batch is being written, queues the batch and
    /// returns false. <see cref="GroupWrite.Sequencer"/> then continues after the write.
    /// </summary>
    public bool TryWrite(GroupWrite write)
    {
        if (context.Sync || IsContended)
        {
            lock (_gate)
            {
                var wasBusy = _isBusy;
                _isBusy = true;
                if (wasBusy || !context.Sync)
                {
                    write.IsQueued = true;
                    _waiting.Enqueue(write);
                    if (!wasBusy)
                    {
                        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                    }

                    return false;
                }
            }
        }

        try
        {
            write.Outcome = context.Write(write.Batch);
            return true;
        }
        finally
        {
            if (context.Sync)
            {
                Release();
            }
        }
    }

    /// <inheritdoc />
    public void Execute()
    {
        Take();
        WriteOutcome? shared = null;
        if (_taken.Count > 1)
        {
            _taken.ForEach(write => _joined.Add(write.Batch));
            shared = context.Write(_joined);
            _joined.Clear();
        }

        foreach (var write in _taken)
        {
            // A full disk accepts some commits, but not in a batch with other writes.
            write.Outcome = shared is { Rejection: not CommitRejection.StorageFull } outcome
                ? outcome
                : context.Write(write.Batch);
            write.Sequencer.Continue();
        }

        _taken.Clear();
        Release();
    }

    private void Take()
    {
        lock (_gate)
        {
            var bytes = 0L;
            while (_waiting.TryPeek(out var next))
            {
                bytes += next.Batch.Bytes;
                if (_taken.Count > 0 && bytes > context.Limits.GroupBytesMax)
                {
                    return;
                }

                _taken.Add(_waiting.Dequeue());
            }
        }
    }

    private void Release()
    {
        lock (_gate)
        {
            if (_waiting.Count == 0)
            {
                _isBusy = false;
                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}

/// <summary>The current write of a partition. Each partition reuses one instance.</summary>
internal sealed class GroupWrite(RecordBatch batch, PartitionSequencer sequencer)
{
    public RecordBatch Batch => batch;

    public PartitionSequencer Sequencer => sequencer;

    /// <summary>The commits of the partition's group that the batch contains.</summary>
    public (int First, int End) Commits { get; set; }

    /// <summary>Whether the batch was queued, and the partition has not handled the outcome yet.</summary>
    public bool IsQueued { get; set; }

    public WriteOutcome Outcome { get; set; }
}
