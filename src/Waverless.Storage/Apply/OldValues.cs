using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Reads the values that keys had before the current commit. If an earlier commit in the same commit
/// group changed a key, its value comes from that commit. Otherwise it comes from the store. Not
/// thread-safe.
/// </summary>
internal sealed class OldValues(IKeyspace keyspace, PartitionKeys keys, GroupIndex group)
{
    private const int StackKeyBytesMax = 1100;

    /// <summary>Store time of the current commit, in Unix milliseconds.</summary>
    public long StoreTimeMs { get; set; }

    /// <summary>Offset of the current commit's records in the batch.</summary>
    public int CommitOffset => group.Boundary;

    /// <summary>Cache of value headers. Null if every header must be read from the store.</summary>
    public ValueHeaderCache? HeaderCache { get; set; }

    /// <summary>
    /// Finds the revision that wrote a key's value. Returns false if the key is absent or expired.
    /// </summary>
    public bool TryGetRevision(KeyArea area, ReadOnlySpan<byte> key, out ulong revision)
    {
        var present = TryGet(area, key, out var found) && !found.HasExpired(StoreTimeMs);
        revision = present ? found.Revision : 0;
        return present;
    }

    /// <summary>
    /// Finds the header of a key's value, even if the value has expired. Returns false if there is
    /// no record.
    /// </summary>
    public bool TryGet(KeyArea area, ReadOnlySpan<byte> key, out OldValue found)
    {
        // Only app data is cached, because system records are rarely read twice.
        var known = area == KeyArea.Data ? HeaderCache : null;
        if (known?.TryGet(key, out var header) != true)
        {
            header = Read(area, key);
            known?.Add(key, header);
        }

        found = header.GetValueOrDefault();
        return header is not null;
    }

    /// <summary>Returns whether a record exists for a complete key, including its prefix.</summary>
    public bool Has(ReadOnlySpan<byte> full) =>
        group.TryFind(full, out var record)
            ? record.Kind == BatchTag.Put
            : keyspace.GetHead(full, []) >= 0;

    /// <summary>Returns the record of a complete key. Empty if there is none.</summary>
    public byte[] ReadRecord(ReadOnlySpan<byte> full)
    {
        if (group.TryFind(full, out var record))
        {
            return record.Kind == BatchTag.Put ? record.Value.ToArray() : [];
        }

        using var value = keyspace.Pin(full);
        return value.Bytes.ToArray();
    }

    /// <summary>
    /// Returns a key's value, even if it has expired. Null if there is no record or the value is
    /// longer than <paramref name="bytesMax"/>.
    /// </summary>
    public byte[]? Read(KeyArea area, ReadOnlySpan<byte> key, int bytesMax)
    {
        var full = new byte[PartitionKeys.PrefixBytes + key.Length];
        keys.Value(full, area, key);
        if (group.TryFind(full, out var record))
        {
            return record.Kind == BatchTag.Put ? Short(record.Value) : null;
        }

        var head = new byte[StoredValue.HeaderBytesMax + bytesMax];
        var length = keyspace.GetHead(full, head);
        return length < 0 || length > head.Length ? null : Short(head.AsSpan(0, length));

        byte[]? Short(ReadOnlySpan<byte> stored)
        {
            var value = StoredValue.Bytes(stored);
            return value.Length <= bytesMax ? value.ToArray() : null;
        }
    }

    private OldValue? Read(KeyArea area, ReadOnlySpan<byte> key)
    {
        var bytes = PartitionKeys.PrefixBytes + key.Length;
        var full = bytes <= StackKeyBytesMax ? stackalloc byte[bytes] : new byte[bytes];
        keys.Value(full, area, key);
        if (group.TryFind(full, out var record))
        {
            return record.Kind == BatchTag.Put ? Header(record.Value, record.Value.Length) : null;
        }

        Span<byte> head = stackalloc byte[StoredValue.HeaderBytesMax];
        var length = keyspace.GetHead(full, head);
        return length < 0 ? null : Header(head, length);
    }

    private static OldValue Header(ReadOnlySpan<byte> stored, int length)
    {
        var deadlineMs = StoredValue.DeadlineMs(stored);
        var valueBytes = StoredValue.Length(stored, length);
        return new OldValue(StoredValue.Revision(stored), deadlineMs, valueBytes)
        {
            IsReference = StoredValue.IsReference(stored),
        };
    }
}

/// <summary>Header of the value that a key had before a commit.</summary>
/// <param name="Revision">Revision number of the commit that wrote the value.</param>
/// <param name="DeadlineMs">Store time at which the value expires. 0 if it does not expire.</param>
/// <param name="ValueBytes">Length of the value in bytes.</param>
internal readonly record struct OldValue(ulong Revision, long DeadlineMs, int ValueBytes)
{
    /// <summary>Whether the value is a chunk in an object.</summary>
    public bool IsReference { get; init; }

    /// <summary>
    /// Returns whether the value has expired at a store time. Expired values may still have a
    /// record.
    /// </summary>
    public bool HasExpired(long storeTimeMs) => DeadlineMs != 0 && DeadlineMs <= storeTimeMs;
}
