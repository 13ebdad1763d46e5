using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>Adds the entries and the mark of an <see cref="IRecordIndex"/> to one commit.</summary>
internal readonly struct IndexWriter(
    IKeyspace keyspace,
    PartitionKeys keys,
    OldValues old,
    RecordBatch batch
)
{
    /// <summary>Returns the length of the list prefix of a full key. 0 if the key is no entry.</summary>
    public static int ListBytesOf(IRecordIndex[] indexes, ReadOnlySpan<byte> key)
    {
        foreach (var index in indexes)
        {
            var bytes = PartitionKeys.PrefixBytes + index.ListBytes;
            if (
                key.Length >= bytes
                && key[PartitionKeys.PrefixBytes - 1] == (byte)KeySpace.Records
                && key[PartitionKeys.PrefixBytes..].StartsWith(index.EntryPrefix.Span)
            )
            {
                return bytes;
            }
        }

        return 0;
    }

    /// <param name="index">The index.</param>
    /// <param name="commit">The commit, whose records are in the batch.</param>
    /// <param name="previous">Revision of the preceding commit.</param>
    /// <param name="revision">Revision of the commit.</param>
    public void Write(IRecordIndex index, Commit commit, ulong previous, ulong revision)
    {
        var hasSource = false;
        if (FindChanges(index) is { } changes)
        {
            foreach (var (key, stored) in changes)
            {
                hasSource |= stored.Length > 0;
                Replace(index, key, stored, revision);
            }
        }

        byte[]? request = null;
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (
                o.Area == KeyArea.System
                && o.Tag.IsMutation()
                && o.Key.SequenceEqual(index.MarkKey.Span)
            )
            {
                if (!o.Tag.IsPut())
                {
                    // The removal of an app names a revision, which any other commit would outdate.
                    Delete(index.MarkKey);
                    return;
                }

                request = o.Value.ToArray();
            }
        }

        var mark = old.ReadRecord(FullKeyOf(index.MarkKey));
        if (mark is [] && !hasSource && request is null)
        {
            return;
        }

        var isCurrent = mark is not [] && StoredValue.Revision(mark) == previous;
        var known = isCurrent ? IndexMark.Decode(StoredValue.Bytes(mark)) : null;
        var since =
            known
            ?? (
                index.Sources.Append(index.EntryPrefix).Any(HasRecords)
                    ? revision
                    : IndexMark.Complete
            );
        var isBuilt =
            request is not null && request.AsSpan().SequenceEqual(IndexMark.BuiltBefore(since));
        Put(index.MarkKey, IndexMark.Encode(isBuilt ? IndexMark.Complete : since), revision);
    }

    private static KvEntry[] EntriesOf(IRecordIndex index, KvKey key, byte[] stored) =>
        stored is []
            ? []
            : index.EntriesOf(new(key, stored.AsMemory(^StoredValue.Bytes(stored).Length), 0));

    /// <summary>Returns the last record of each changed source, which is empty for a deletion.</summary>
    private Dictionary<KvKey, byte[]>? FindChanges(IRecordIndex index)
    {
        Dictionary<KvKey, byte[]>? changes = null;
        for (var record = batch.Read(old.CommitOffset); record.MoveNext(); )
        {
            var key = record.Key[PartitionKeys.PrefixBytes..];
            var isSystem = record.Key[PartitionKeys.PrefixBytes - 1] == (byte)KeySpace.Records;
            foreach (var prefix in index.Sources)
            {
                if (isSystem && key.StartsWith(prefix.Span))
                {
                    (changes ??= [])[new(key.ToArray())] = record.Value.ToArray();
                }
            }
        }

        return changes;
    }

    private void Replace(IRecordIndex index, KvKey source, byte[] stored, ulong revision)
    {
        var replaced = old.ReadRecord(FullKeyOf(source));
        var before = EntriesOf(index, source, replaced);
        var after = EntriesOf(index, source, stored);
        foreach (
            var entry in before.Where(one => !Array.Exists(after, kept => kept.Key == one.Key))
        )
        {
            Delete(entry.Key);
        }

        // A build skips expired sources, so these can lack their entries.
        before = replaced is [] || StoredValue.DeadlineMs(replaced) != 0 ? [] : before;
        foreach (var (key, value, _, _) in after)
        {
            if (
                !Array.Exists(
                    before,
                    one => one.Key == key && one.Value.Span.SequenceEqual(value.Span)
                )
            )
            {
                Put(key, value.Span, revision);
            }
        }
    }

    private bool HasRecords(KvKey prefix)
    {
        using var cursor = keyspace.OpenCursor(
            FullKeyOf(prefix),
            FullKeyOf(KvRange.Prefix(prefix).To)
        );
        return cursor.MoveNext();
    }

    private void Put(KvKey key, ReadOnlySpan<byte> value, ulong revision)
    {
        var full = batch.Put(
            PartitionKeys.PrefixBytes + key.Span.Length,
            StoredValue.HeaderBytes(0) + value.Length,
            out var stored
        );
        keys.Value(full, KeyArea.System, key.Span);
        value.CopyTo(StoredValue.WriteHeader(stored, revision, deadlineMs: 0));
    }

    private void Delete(KvKey key) =>
        keys.Value(
            batch.Delete(PartitionKeys.PrefixBytes + key.Span.Length),
            KeyArea.System,
            key.Span
        );

    private byte[] FullKeyOf(KvKey key)
    {
        var full = new byte[PartitionKeys.PrefixBytes + key.Span.Length];
        keys.Value(full, KeyArea.System, key.Span);
        return full;
    }
}
