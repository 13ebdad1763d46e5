using Waverless.History;

namespace Waverless.Storage.History;

/// <summary>Stores the invocation history in memory, for nodes without a data folder.</summary>
internal sealed class MemoryHistoryStore(HistoryStoreOptions options, TimeProvider time)
    : IHistoryStore
{
    private readonly Lock _gate = new();
    private readonly Queue<(long TimeMs, byte[] Record)> _records = new();
    private long _bytes;

    /// <inheritdoc />
    public long Bytes => Volatile.Read(ref _bytes);

    /// <inheritdoc />
    public void Open()
    {
        // There are no earlier records to load.
    }

    /// <inheritdoc />
    public bool Append(IReadOnlyList<byte[]> records)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_gate)
        {
            foreach (var record in records)
            {
                _records.Enqueue((nowMs, record));
                _bytes += record.Length;
            }

            Trim(nowMs);
        }

        return true;
    }

    /// <inheritdoc />
    public void Read(IHistorySearch search)
    {
        (long TimeMs, byte[] Record)[] records;
        lock (_gate)
        {
            Trim(time.GetUtcNow().ToUnixTimeMilliseconds());
            records = [.. _records];
        }

        for (var index = records.Length - 1; index >= 0; index--)
        {
            // Visit all records: they may be out of order if the clock has been set back.
            search.Visit(records[index].Record);
        }
    }

    /// <inheritdoc />
    public void Overwrite(Func<ReadOnlySpan<byte>, byte[]?> replace)
    {
        lock (_gate)
        {
            for (var left = _records.Count; left > 0; left--)
            {
                var (timeMs, record) = _records.Dequeue();
                var kept = replace(record) ?? record;
                Array.Resize(ref kept, record.Length);
                _records.Enqueue((timeMs, kept));
            }
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        // There is nothing to release.
    }

    private void Trim(long nowMs)
    {
        var oldestMs = nowMs - (long)options.Retention.TotalMilliseconds;
        while (
            _records.TryPeek(out var oldest)
            && (_bytes > options.BytesMax || oldest.TimeMs < oldestMs)
        )
        {
            _records.Dequeue();
            _bytes -= oldest.Record.Length;
        }
    }
}
