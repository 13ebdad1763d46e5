namespace Waverless.Kv;

/// <summary>A range of a partition's keys.</summary>
/// <param name="From">
/// First key of the range. Empty to start at the first key of the partition.
/// </param>
/// <param name="To">
/// First key after the range. Empty to end at the last key of the partition.
/// </param>
/// <param name="Limit">
/// Maximum number of entries in a page. The store's limits for a page also apply. With
/// <see cref="int.MaxValue"/>, a scan of host code or of a .NET function returns all entries, or throws.
/// </param>
public readonly record struct KvRange(KvKey From, KvKey To, int Limit)
{
    /// <summary>
    /// Whether the entries are returned in reverse order, from the last key to the first.
    /// </summary>
    public bool Reverse { get; init; }

    /// <summary>Whether the reader needs no values. An engine may still return them.</summary>
    internal bool IsKeysOnly { get; init; }

    /// <summary>Whether the reader wants only entities, whose keys always match their pattern.</summary>
    internal bool IsOfEntities { get; init; }

    internal bool HasLimit => Limit is > 0 and < int.MaxValue;

    /// <summary>Returns the range for a caller that reads one page after the other.</summary>
    internal KvRange InPages() => HasLimit ? this : this with { Limit = int.MaxValue - 1 };

    /// <summary>Returns the part of the range that follows a page.</summary>
    /// <param name="next">The <see cref="KvPage.Next"/> value of the page.</param>
    public KvRange ContinueAt(KvKey next) =>
        Reverse
            // The end of a range is exclusive. Appending a zero byte gives the next larger key.
            ? this with
            {
                To = new KvKey((byte[])[.. next.Span, 0]),
            }
            : this with
            {
                From = next,
            };

    /// <summary>Returns the range of all keys that start with a prefix.</summary>
    /// <param name="prefix">The prefix. An empty prefix selects all keys.</param>
    /// <param name="limit">Maximum number of entries in a page. Omit it to read all entries.</param>
    public static KvRange Prefix(KvKey prefix, int limit = int.MaxValue) =>
        new(prefix, new KvKey(Successor(prefix.Span)), limit);

    /// <summary>
    /// Returns the smallest key that is larger than all keys with the prefix. Empty if there is
    /// none.
    /// </summary>
    private static byte[] Successor(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.Length;
        while (end > 0 && prefix[end - 1] == 0xFF)
        {
            end--;
        }

        if (end == 0)
        {
            return [];
        }

        var successor = prefix[..end].ToArray();
        successor[end - 1]++;
        return successor;
    }
}
