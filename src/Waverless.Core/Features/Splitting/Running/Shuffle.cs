using System.Buffers;
using Waverless.Apps;

namespace Waverless.Splitting;

/// <summary>Divides lines into shares, by the text before their first tab.</summary>
internal static class Shuffle
{
    /// <summary>Returns the share of a key. The result is the same in every version.</summary>
    public static int ShareOf(ReadOnlySpan<byte> key, int shares) =>
        KeyPartitioner.PartitionOfValue(key, shares);

    /// <summary>Returns the lines of each share, each with a line feed. Null for an empty share.</summary>
    public static ArrayBufferWriter<byte>?[] Divide(ReadOnlySpan<byte> lines, int count)
    {
        var shares = new ArrayBufferWriter<byte>?[count];
        var expectedBytes = (lines.Length / count) + 1;
        while (!lines.IsEmpty)
        {
            var end = lines.IndexOf((byte)'\n');
            var line = end < 0 ? lines : lines[..end];
            lines = end < 0 ? default : lines[(end + 1)..];

            var tab = line.IndexOf((byte)'\t');
            ref var share = ref shares[ShareOf(tab < 0 ? line : line[..tab], count)];
            share ??= new(expectedBytes);
            share.Write(line);
            share.Write("\n"u8);
        }

        return shares;
    }
}
