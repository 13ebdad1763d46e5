using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Waverless.Storage.Native;

/// <summary>Computes the CRC-32C checksum with the processor's instruction.</summary>
internal static class Crc32C
{
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Of(ReadOnlySpan<byte> bytes)
    {
        var checksum = uint.MaxValue;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            checksum = BitOperations.Crc32C(
                checksum,
                BinaryPrimitives.ReadUInt64LittleEndian(bytes)
            );
        }

        foreach (var one in bytes)
        {
            checksum = BitOperations.Crc32C(checksum, one);
        }

        return ~checksum;
    }
}
