using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Waverless.Binary;

/// <summary>Computes the checksum CRC-32C, with the processor's instruction if there is one.</summary>
internal static class Crc32C
{
    /// <param name="bytes">The bytes.</param>
    /// <param name="previous">The checksum of the preceding bytes, or any other seed.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Of(ReadOnlySpan<byte> bytes, uint previous = 0)
    {
        var checksum = ~previous;
        var longs = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var eight in longs)
        {
            checksum = BitOperations.Crc32C(checksum, eight);
        }

        foreach (var one in bytes[(longs.Length * sizeof(ulong))..])
        {
            checksum = BitOperations.Crc32C(checksum, one);
        }

        return ~checksum;
    }
}
