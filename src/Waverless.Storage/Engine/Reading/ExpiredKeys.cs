using System.Buffers;
using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>Shows the keys that have expired but are not deleted yet as system records.</summary>
internal static class ExpiredKeys
{
    // An entry in the index of deadlines begins with the time and the area.
    private const int HeadBytes = sizeof(long) + 1;

    /// <summary>Prefix of the records, which are never stored.</summary>
    public static ReadOnlySpan<byte> Prefix => "~expired/"u8;

    public static KvPage Scan(
        IKeyspaceView view,
        PartitionKeys keys,
        KvRange range,
        ReadTime time,
        KvLimits limits
    )
    {
        var start = range.From.Span[Prefix.Length..];
        var from = new byte[PartitionKeys.PrefixBytes + start.Length];
        var to = new byte[PartitionKeys.PrefixBytes];
        start.CopyTo(keys.Prefix(from, KeySpace.Deadlines));
        keys.Prefix(to, KeySpace.Deadlines + 1);
        using var cursor = view.OpenCursor(from, to);
        var (entries, bytes) = (new List<KvEntry>(), 0L);
        while (
            cursor.MoveNext()
            && cursor.Key[PartitionKeys.PrefixBytes..] is var listed
            && time.HasExpired(KeyArea.Data, [], BinaryPrimitives.ReadInt64BigEndian(listed))
        )
        {
            var (name, value) = (
                new KvKey((byte[])[.. Prefix, .. listed]),
                new ArrayBufferWriter<byte>()
            );
            if (
                (KeyArea)listed[sizeof(long)] == KeyArea.Data
                && ValueReader.Get(view, keys, KeyArea.Data, listed[HeadBytes..], default, value)
                    is { Found: true } read
                && read.DeadlineMs == BinaryPrimitives.ReadInt64BigEndian(listed)
            )
            {
                bytes += name.Span.Length + value.WrittenCount;
                if (
                    entries.Count == limits.PageEntriesMax
                    || (entries.Count > 0 && bytes > limits.PageBytesMax)
                )
                {
                    return new(entries, name);
                }

                entries.Add(new(name, value.WrittenMemory, read.Number, read.DeadlineMs));
            }
        }

        return new(entries, null);
    }

    /// <summary>Returns the key and the value of an entry of <see cref="Scan"/>.</summary>
    public static KvEntry Read(KvEntry entry) =>
        entry with
        {
            Key = new(entry.Key.Utf8[(Prefix.Length + HeadBytes)..]),
        };
}
