using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Measures the data that an invocation exchanges with partitions.</summary>
internal struct HostTraffic
{
    /// <summary>
    /// Number of reads and commits that would need a network call if the function ran on another node.
    /// </summary>
    public int RoundTrips { get; private set; }

    public long BytesRead { get; private set; }

    public long BytesWritten { get; private set; }

    /// <summary>Records that the invocation read a value.</summary>
    /// <param name="bytes">Length of the value.</param>
    /// <param name="mayTravel">
    /// Whether the value can be sent together with the triggering event. Reading such a value does
    /// not count as a network round trip if it is the invocation's first store access.
    /// </param>
    public void RecordRead(int bytes, bool mayTravel)
    {
        RoundTrips += mayTravel && RoundTrips == 0 && BytesRead == 0 ? 0 : 1;
        BytesRead += bytes;
    }

    public void RecordRead(KvPage page)
    {
        RoundTrips++;
        foreach (var entry in page.Entries)
        {
            BytesRead += entry.Key.Utf8.Length + entry.Value.Length;
        }
    }

    /// <summary>Records the chunks of a blob.</summary>
    public void RecordChunks(int count, long read, long written)
    {
        RoundTrips += count;
        BytesRead += read;
        BytesWritten += written;
    }

    public void RecordWrite(Commit commit)
    {
        RoundTrips++;
        BytesWritten += commit.EncodedBytes - Commit.HeaderBytes;
    }
}
