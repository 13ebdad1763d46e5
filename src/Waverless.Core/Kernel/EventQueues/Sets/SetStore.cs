using System.Buffers;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Reads the records of sets, and collects their changes in a commit. Not thread-safe.</summary>
internal sealed class SetStore(
    EventParts parts,
    FunctionLane lane,
    PartitionId partition,
    int bytesMax
)
{
    // The records that the next commit writes. An empty value is a deletion.
    private readonly Dictionary<KvKey, byte[]> _changed = [];
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private int _bytes;

    /// <summary>Further operations of the next commit.</summary>
    public Commit Commit { get; private set; } = new();

    public bool IsFull => _bytes + Commit.EncodedBytes > bytesMax;

    /// <summary>The value of the last read.</summary>
    public ReadOnlySpan<byte> Value => _buffer.WrittenSpan;

    public ValueTask<KvRead> ReadAsync(KvKey key, KeyArea area)
    {
        _buffer.ResetWrittenCount();
        return parts.Engine.GetAsync(partition, key, new(0, area), _buffer, default);
    }

    /// <summary>Returns a record with its uncommitted changes. Empty if the record is absent.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="isGuard">Whether the next commit fails if another commit changes the record.</param>
    public async ValueTask<byte[]> GetAsync(KvKey key, bool isGuard = false)
    {
        if (_changed.TryGetValue(key, out var value))
        {
            return value;
        }

        var read = await ReadAsync(key, KeyArea.System);
        if (isGuard && read.Found)
        {
            Commit.RequireRevision(key.Span, read.Number, KeyArea.System);
        }
        else if (isGuard)
        {
            Commit.RequireAbsent(key.Span, KeyArea.System);
        }

        return Value.ToArray();
    }

    public void Set(KvKey key, byte[] value)
    {
        _bytes += key.Span.Length + value.Length;
        _changed[key] = value;
    }

    public async IAsyncEnumerable<KvEntry> ScanAsync(KvKey prefix, KeyArea area)
    {
        for (KvRange? next = KvRange.Prefix(prefix, limit: 128); next is { } range; )
        {
            var page = await parts.Engine.ScanAsync(partition, range, new(0, area), default);
            next = page.Next is { } key ? range.ContinueAt(key) : null;
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }
        }
    }

    /// <summary>Returns the keys of stored and changed records.</summary>
    public async IAsyncEnumerable<KvKey> KeysAsync(KvKey prefix)
    {
        var changed = _changed.Keys.Where(key => key.Span.StartsWith(prefix.Span)).ToHashSet();
        foreach (var key in changed)
        {
            yield return key;
        }

        await foreach (var entry in ScanAsync(prefix, KeyArea.System))
        {
            if (!changed.Contains(entry.Key))
            {
                yield return entry.Key;
            }
        }
    }

    /// <summary>Makes the next commit fail if an event has been completed.</summary>
    public void Require(PendingEvent pending) =>
        Commit.RequireEvent(lane.Utf8Function, pending.State, pending.Position);

    public void Complete(PendingEvent pending) =>
        Commit.Complete(lane.Utf8Function, pending.State, pending.Position);

    /// <exception cref="KvWriteException">The commit failed.</exception>
    public async ValueTask FlushAsync()
    {
        foreach (var (key, value) in _changed)
        {
            if (value.Length == 0)
            {
                Commit.Delete(key.Span, KeyArea.System);
            }
            else
            {
                Commit.Put(key.Span, value, KeyArea.System);
            }
        }

        Commit.Ownership = lane.Partition.Ownership;
        Commit.Stamp(default, parts.NowMs, parts.Catalog.Current.Version);
        var result = await parts.Engine.CommitAsync(partition, Commit, default);
        (Commit, _bytes) = result.IsCommitted
            ? (new Commit(), 0)
            : throw new KvWriteException(result);
        _changed.Clear();
    }
}
