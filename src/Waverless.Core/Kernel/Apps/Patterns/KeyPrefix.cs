namespace Waverless.Apps;

/// <summary>Checks whether a prefix covers a range of keys.</summary>
internal static class KeyPrefix
{
    /// <summary>
    /// Returns whether every key in the range <c>[from, to)</c> begins with a prefix.
    /// </summary>
    /// <param name="prefix">The prefix. Every key begins with an empty prefix.</param>
    /// <param name="from">First key of the range (inclusive).</param>
    /// <param name="to">End of the range (exclusive). Empty if the range has no end.</param>
    public static bool Covers(
        ReadOnlySpan<byte> prefix,
        ReadOnlySpan<byte> from,
        ReadOnlySpan<byte> to
    )
    {
        if (prefix.IsEmpty)
        {
            return true;
        }

        if (!from.StartsWith(prefix))
        {
            return false;
        }

        return to.IsEmpty ? HasNoEnd(prefix) : to.StartsWith(prefix) || IsEnd(prefix, to);
    }

    /// <summary>
    /// Returns whether the range of keys with the prefix has no upper bound. This is true only for
    /// prefixes that consist of 0xFF bytes.
    /// </summary>
    private static bool HasNoEnd(ReadOnlySpan<byte> prefix) =>
        prefix.IndexOfAnyExcept((byte)0xFF) < 0;

    /// <summary>
    /// Returns whether every key in the range <c>[prefix, to)</c> begins with the prefix.
    /// </summary>
    private static bool IsEnd(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> to)
    {
        var length = prefix.Length;
        while (length > 0 && prefix[length - 1] == 0xFF)
        {
            length--;
        }

        if (length == 0)
        {
            return true;
        }

        // The upper bound of the prefix is prefix[..length] with its last byte incremented.
        var head = to[..Math.Min(to.Length, length - 1)].SequenceCompareTo(prefix[..(length - 1)]);
        if (head != 0)
        {
            return head < 0;
        }

        return to.Length < length
            || to[length - 1] < prefix[length - 1] + 1
            || (to[length - 1] == prefix[length - 1] + 1 && to.Length == length);
    }
}
