using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Logs;

/// <summary>
/// Decides when a partition is copied to a log that replaces its checkpoints, and reads the records.
/// Not thread-safe.
/// </summary>
/// <remarks>
/// A copy is due when the log is as large as the checkpoint, or when the records need less than half of
/// both. The copies therefore cost no more than a multiple of the commits.
/// </remarks>
/// <param name="keys">Keys of the partition in the engine.</param>
/// <param name="checkpointBytes">Size of the stored checkpoint.</param>
internal sealed class WholeCheckpoint(PartitionKeys keys, long checkpointBytes)
{
    /// <summary>Size of the records that take as long to load as one more row.</summary>
    private const int EntryBytes = 1024;

    private long _logBytes;

    // The records are measured each time that the log has doubled, and after a MeasurementDelay.
    private long _measuredLogBytes;

    /// <summary>
    /// Returns the time from a commit until the records are measured. Null for small tables.
    /// </summary>
    /// <remarks>
    /// Small commits can delete large records. The delay grows with the cost of the measurement.
    /// </remarks>
    /// <param name="uncountedBytes">Size of the entries that <see cref="Add"/> has not received.</param>
    public TimeSpan? MeasurementDelay(long uncountedBytes) =>
        (checkpointBytes + _logBytes + uncountedBytes) / PartitionCheckpoint.LogBytesMax
            is > 0
                and var portions
            ? TimeSpan.FromSeconds(10 + portions)
            : null;

    /// <summary>Makes the next call of <see cref="IsDue"/> measure the records.</summary>
    public void Expire() => _measuredLogBytes = 0;

    /// <summary>Counts the entries that the log has received.</summary>
    public void Add(LogLength entries) =>
        _logBytes += entries.Bytes + (entries.Entries * EntryBytes);

    public bool IsDue(IKeyspaceView view)
    {
        if (_logBytes >= checkpointBytes)
        {
            return true;
        }

        if (_logBytes < 2 * _measuredLogBytes)
        {
            return false;
        }

        var left = (checkpointBytes + _logBytes) / 2;
        using var cursor = MovedKeys.OpenAll(view, keys.Number);
        while (cursor.MoveNext())
        {
            left -= cursor.Key.Length + cursor.Value.Length;
            if (left < 0)
            {
                _measuredLogBytes = _logBytes;
                return false;
            }
        }

        return true;
    }

    /// <summary>Passes all records to a function that stores them, and returns its result.</summary>
    public async Task<bool> WriteAsync(
        IKeyspaceView view,
        Func<IEnumerable<MovedRecord>, Task<bool>> store
    )
    {
        var bytes = 0L;
        if (!await store(Read()))
        {
            return false;
        }

        checkpointBytes = bytes;
        _logBytes = 0;
        _measuredLogBytes = 0;
        return true;

        IEnumerable<MovedRecord> Read()
        {
            using var cursor = MovedKeys.OpenAll(view, keys.Number);
            while (cursor.MoveNext())
            {
                bytes += cursor.Key.Length + cursor.Value.Length;
                yield return new(
                    cursor.Key[MovedKeys.NumberBytes..].ToArray(),
                    cursor.Value.ToArray()
                );
            }
        }
    }
}
