using System.Buffers;

namespace Waverless.Kv;

/// <summary>Reads records of the system area of a partition.</summary>
/// <param name="Engine">The store.</param>
/// <param name="Home">The partition.</param>
/// <param name="Revision">Revision that the partition must have reached. 0 for any.</param>
internal readonly record struct RecordReader(
    IStorageEngine Engine,
    PartitionId Home,
    ulong Revision = 0
)
{
    private ReadOptions Options => new(Revision, KeyArea.System);

    /// <summary>Reads a record. Null if it does not exist.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public async ValueTask<ReadOnlyMemory<byte>?> ReadRecordAsync(
        byte[] key,
        CancellationToken ct
    ) => (await ReadEntryAsync(key, ct))?.Value;

    /// <summary>Reads a record with its revision and deadline. Null if it does not exist.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public async ValueTask<KvEntry?> ReadEntryAsync(
        ReadOnlyMemory<byte> key,
        CancellationToken ct = default
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await Engine.GetAsync(Home, new KvKey(key), Options, into, ct);
        return read.Found
            ? new KvEntry(new KvKey(key), into.WrittenMemory, read.Number, read.DeadlineMs)
            : null;
    }

    /// <summary>Reads the records whose keys begin with a prefix, in the order of their keys.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public ValueTask<List<KvEntry>> ReadRecordsAsync(byte[] prefix, CancellationToken ct) =>
        ReadRangeAsync(KvRange.Prefix(new KvKey(prefix)), ct);

    /// <summary>Reads all pages of a range.</summary>
    public async ValueTask<List<KvEntry>> ReadRangeAsync(KvRange range, CancellationToken ct)
    {
        var found = new List<KvEntry>();
        while (true)
        {
            var page = await Engine.ScanAsync(Home, range, Options, ct);
            found.AddRange(page.Entries);
            if (page.Next is not { } next)
            {
                return found;
            }

            range = range.ContinueAt(next);
        }
    }
}
