using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Diagnostics;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Logs;

/// <summary>
/// Copies the changed records of a partition to the checkpoint of the shared log, so that the log
/// stays short. The partition accepts commits while the copy runs. Not thread-safe: the partition's
/// sequencer calls one method at a time.
/// </summary>
internal sealed class PartitionCheckpoint(
    EngineContext context,
    LogSource source,
    LogHead head,
    PartitionKeys keys
)
{
    /// <summary>Size of the log in bytes at which a checkpoint starts.</summary>
    public const long LogBytesMax = 4 * 1024 * 1024;

    private volatile bool _isClosed;
    private ChangedKeys _changed = new();
    private long _bytes;
    private int _entries;
    private volatile Task _running = Task.CompletedTask;

    /// <summary>
    /// Adds the changes of imported log entries to the next checkpoint. The checkpoint replaces those
    /// entries, so it must contain their changes.
    /// </summary>
    public void AddImported(LogImport loaded)
    {
        _changed.AddEarlier(loaded.Changed);
        _bytes += loaded.EntryBytes;
        _entries += loaded.Entries;
    }

    /// <summary>Records the keys of an encoded batch that was appended to the log.</summary>
    public void MarkChanged(ReadOnlySpan<byte> records)
    {
        _changed.Add(RecordBatch.Read(records));
        _bytes += records.Length;
        _entries++;
    }

    /// <summary>
    /// Starts a checkpoint if the log is long and no other checkpoint is running.
    /// </summary>
    /// <param name="revision">Revision of the checkpoint.</param>
    /// <param name="openView">Opens a snapshot of the partition at this revision.</param>
    public void StartIfDue(ulong revision, Func<IKeyspaceView> openView)
    {
        if ((_bytes >= LogBytesMax || _entries >= source.CheckpointEntries) && _running.IsCompleted)
        {
            Start(revision, openView());
        }
    }

    /// <summary>Stops a running checkpoint and waits for it.</summary>
    public Task CloseAsync()
    {
        _isClosed = true;
        return _running;
    }

    private void Start(ulong revision, IKeyspaceView view)
    {
        var changed = _changed;
        (_changed, _bytes, _entries) = (new ChangedKeys(), 0, 0);
        _running = RunAsync(changed, view, revision);
    }

    private async Task RunAsync(ChangedKeys changed, IKeyspaceView view, ulong revision)
    {
        try
        {
            using (view)
            {
                await source.Log.CheckpointAsync(head, revision, Read(changed, view));
            }
        }
        catch (StorageException e)
        {
            // The checkpoint failed, so the next checkpoint must also write these changed keys.
            _changed.AddEarlier(changed);
            if (!_isClosed)
            {
                Log.CheckpointFailed(context.Logger, head.Partition, e.Message);
            }
        }
    }

    private IEnumerable<MovedRecord> Read(ChangedKeys changed, IKeyspaceView view)
    {
        // Throw if this node has deleted its copy of the partition, because the snapshot may then be
        // incomplete.
        ThrowIfClosed();
        foreach (var (from, to) in changed.Ranges)
        {
            yield return new MovedRecord(from, null, to);
        }

        var buffer = new byte[4096];
        foreach (var key in changed.GetSortedKeys())
        {
            var whole = MovedKeys.AddPrefix(keys.Number, key);
            var length = view.Get(whole, buffer);
            if (length > buffer.Length)
            {
                buffer = new byte[length];
                length = view.Get(whole, buffer);
            }

            ThrowIfClosed();

            // A deleted key needs a null value. Do not use a conditional expression here: it would
            // convert a null array to an empty ReadOnlyMemory<byte>.
            ReadOnlyMemory<byte>? value = null;
            if (length >= 0)
            {
                value = buffer.AsSpan(0, length).ToArray();
            }

            yield return new MovedRecord(key, value);
        }
    }

    private void ThrowIfClosed()
    {
        if (_isClosed)
        {
            throw new StorageException(
                StorageError.Closed,
                $"storage: this node no longer uses its copy of {head.Partition}"
            );
        }
    }
}
