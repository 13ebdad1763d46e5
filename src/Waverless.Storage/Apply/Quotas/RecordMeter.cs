using System.Text;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>Tracks the bytes of the system records with certain prefixes. Not thread-safe.</summary>
/// <remarks>The counts are not stored. A prefix is counted at the first commit that limits it.</remarks>
internal sealed class RecordMeter
{
    private readonly Dictionary<byte[], long> _bytes = new(SpanKeyComparer.Instance);

    // Effects of the commit that is being decided.
    private readonly Dictionary<byte[], long> _changes = new(SpanKeyComparer.Instance);

    public bool HasCounted(ReadOnlySpan<byte> prefix) =>
        _bytes.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(prefix);

    /// <summary>Counts the stored records with a prefix that ends with a slash.</summary>
    public void Count(IKeyspaceView keyspace, PartitionKeys keys, ReadOnlySpan<byte> prefix)
    {
        var from = new byte[PartitionKeys.PrefixBytes + prefix.Length];
        prefix.CopyTo(keys.Prefix(from, KeySpace.Records));
        byte[] to = [.. from];
        to[^1]++;
        var bytes = 0L;
        using var cursor = keyspace.OpenCursor(from, to);
        while (cursor.MoveNext())
        {
            bytes +=
                cursor.Key.Length
                - PartitionKeys.PrefixBytes
                + StoredValue.Bytes(cursor.Value).Length;
        }

        _bytes[prefix.ToArray()] = bytes;
    }

    /// <summary>Starts to measure a commit.</summary>
    public void Begin() => _changes.Clear();

    /// <summary>Returns whether a key has a counted prefix.</summary>
    public bool Covers(ReadOnlySpan<byte> key) => FindPrefix(key) is not null;

    /// <summary>Adds the change of a record to each counted prefix of its key.</summary>
    public void Add(ReadOnlySpan<byte> key, long bytes)
    {
        while (FindPrefix(key) is { } prefix)
        {
            _changes[prefix] = _changes.GetValueOrDefault(prefix) + bytes;
            key = key[..(prefix.Length - 1)];
        }
    }

    /// <summary>Returns the rejection of the measured commit, or null.</summary>
    public ApplyDecision? Check(Commit commit)
    {
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (o.Tag != CommitTag.RecordQuota)
            {
                continue;
            }

            var prefix = o.Key.ToArray();
            var change = _changes.GetValueOrDefault(prefix);
            var after = _bytes[prefix] + change;
            if (change > 0 && (ulong)after > o.Number)
            {
                return ApplyDecision.Reject(
                    CommitRejection.QuotaExceeded,
                    $"commit: {Encoding.UTF8.GetString(o.Value)} would have {after} bytes, but its quota is "
                        + $"{o.Number}"
                );
            }
        }

        return null;
    }

    /// <summary>Adds the measured changes to the counts.</summary>
    public void Apply()
    {
        foreach (var (prefix, change) in _changes)
        {
            if ((_bytes[prefix] += change) == 0)
            {
                _bytes.Remove(prefix);
            }
        }

        _changes.Clear();
    }

    /// <summary>Returns the longest counted prefix of a key, or null.</summary>
    private byte[]? FindPrefix(ReadOnlySpan<byte> key)
    {
        var counted = _bytes.GetAlternateLookup<ReadOnlySpan<byte>>();
        for (
            var end = key.LastIndexOf((byte)'/');
            end >= 0;
            end = key[..end].LastIndexOf((byte)'/')
        )
        {
            if (counted.TryGetValue(key[..(end + 1)], out var prefix, out _))
            {
                return prefix;
            }
        }

        return null;
    }
}
