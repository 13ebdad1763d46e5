using System.Runtime.InteropServices;
using Waverless.Binary;

namespace Waverless.Splitting;

/// <summary>A scratch file with the response of one task.</summary>
/// <remarks>
/// The file has blocks of lines, then the list of <see cref="Block"/>s of each share, and then a table with a
/// <see cref="Block"/> for each of those lists.
/// </remarks>
/// <param name="Name">Name of the file, which no other attempt uses.</param>
/// <param name="Table">Offset of the table.</param>
/// <param name="Checksum">Hash of the lines, which is equal for equal responses.</param>
internal sealed record ShuffleFile(string Name, long Table, ulong Checksum)
{
    public const int BlockBytesMax = 256 << 10;

    /// <summary>Returns the checksum of a share's list, which no other share or response has.</summary>
    public uint ChecksumOf(ReadOnlySpan<Block> list, int share) =>
        Crc32C.Of(MemoryMarshal.AsBytes(list), (uint)FrozenHash.Mix(Checksum + (ulong)share));

    /// <summary>A range of the file, in the form in which the file stores it.</summary>
    [StructLayout(LayoutKind.Sequential)]
    internal readonly record struct Block(long Offset, int Length, uint Checksum)
    {
        public const int Bytes = 16;
    }
}
