using Waverless.Apps;

namespace Waverless.Splitting;

/// <summary>Assigns lines to shares, by the text before their first tab.</summary>
internal static class Shuffle
{
    /// <summary>Returns the share of a key. The result is the same in every version.</summary>
    public static int ShareOf(ReadOnlySpan<byte> key, int shares) =>
        KeyPartitioner.PartitionOfValue(key, shares);
}
