using System.Runtime.CompilerServices;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>The changes of one partition that are not in one table yet. Thread-safe.</summary>
/// <param name="table">The table.</param>
/// <param name="copy">The partition.</param>
/// <param name="tableBytes">Size of the changes in all feeds of the table.</param>
internal sealed class TableFeed(EntityTable table, PartitionCopy copy, StrongBox<long> tableBytes)
{
    /// <summary>Memory for the changes of a table. A feed that exceeds it drops its changes.</summary>
    public const int BytesMax = 16 * 1024 * 1024;

    private const int OverheadBytes = 80;

    private readonly Lock _gate = new();
    private readonly List<(ulong Revision, TaskCompletionSource<string?> Ended)> _waits = [];

    // The newest stored value of each changed key, or null for a deletion. Null if changes were dropped.
    private Dictionary<byte[], byte[]?>? _changes;
    private long _bytes;
    private ulong _revision;

    public PartitionCopy Copy => copy;

    public ulong Revision => Volatile.Read(ref _revision);

    public bool HasWaits => _waits.Count > 0;

    public void Add(ReadOnlySpan<byte> records)
    {
        lock (_gate)
        {
            // Commits delete values one by one, never as a range.
            for (
                var reader = RecordBatch.Read(records);
                _changes is not null && reader.MoveNext();

            )
            {
                if (
                    reader.Key is [_, _, _, _, (byte)KeySpace.Values, .. var key]
                    && table.Matches(key)
                )
                {
                    Add(
                        key.ToArray(),
                        reader.Kind == BatchTag.Delete ? null : reader.Value.ToArray()
                    );
                }
            }
        }
    }

    public void Advance(ulong revision)
    {
        lock (_gate)
        {
            _revision = Math.Max(_revision, revision);
        }
    }

    /// <summary>Removes the changes, and collects the next. The changes are null if incomplete.</summary>
    public (Dictionary<byte[], byte[]?>? Changes, ulong Revision) Take()
    {
        lock (_gate)
        {
            var taken = _changes;
            Drop();
            _changes = new(SpanKeyComparer.Instance);
            return (taken, _revision);
        }
    }

    /// <summary>Returns a taken change to the feed, unless the key has changed again.</summary>
    public void PutBack(byte[] key, byte[]? value)
    {
        lock (_gate)
        {
            if (_changes?.ContainsKey(key) == false)
            {
                Add(key, value);
            }
        }
    }

    /// <summary>Discards the changes, and collects none until <see cref="Take"/>.</summary>
    public void Drop()
    {
        lock (_gate)
        {
            Interlocked.Add(ref tableBytes.Value, -_bytes);
            (_changes, _bytes) = (null, 0);
        }
    }

    /// <summary>Waits until the table has a revision. Returns null, or the reason of a failure.</summary>
    public Task<string?> WaitAsync(ulong revision)
    {
        lock (_gate)
        {
            if (copy.IsClosed)
            {
                return Task.FromResult<string?>(copy.ClosedReason);
            }

            _waits.Add((revision, new(TaskCreationOptions.RunContinuationsAsynchronously)));
            return _waits[^1].Ended.Task;
        }
    }

    public void EndWaits(ulong through, string? failure)
    {
        lock (_gate)
        {
            _waits.RemoveAll(wait => wait.Revision <= through && wait.Ended.TrySetResult(failure));
        }
    }

    private void Add(byte[] key, byte[]? value)
    {
        var added =
            (value?.Length ?? 0)
            + (
                _changes!.TryGetValue(key, out var old)
                    ? -(old?.Length ?? 0)
                    : key.Length + OverheadBytes
            );
        _changes[key] = value;
        _bytes += added;
        if (Interlocked.Add(ref tableBytes.Value, added) > BytesMax)
        {
            Drop();
        }
    }
}
