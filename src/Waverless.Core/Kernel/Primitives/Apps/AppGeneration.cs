using System.Buffers.Binary;

namespace Waverless.Apps;

/// <summary>
/// Number that distinguishes the apps that have had one name in a cluster. A deletion stores the next
/// generation in the app's partitions, which then reject the reads and commits of earlier generations.
/// </summary>
internal static class AppGeneration
{
    /// <summary>Generation of an unchecked operation, and of a partition that checks none.</summary>
    public const long None = 0;

    /// <summary>Generation of an app whose data was never deleted.</summary>
    public const long First = 1;

    /// <summary>Key of the system record. It is part of the disk format.</summary>
    public static ReadOnlySpan<byte> Key => "layout/generation"u8;

    /// <summary>Returns the generation that follows the deletion at a time in Unix microseconds.</summary>
    public static long After(long deletedMicros) => First + deletedMicros;

    public static long Decode(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.ReadInt64LittleEndian(value);

    public static byte[] Encode(long generation)
    {
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, generation);
        return value;
    }

    public static bool IsOutdated(long generation, long stored) =>
        generation < stored && generation != None;

    /// <summary>Returns whether another node has sent work for another app of the same name.</summary>
    public static bool IsOther(long sent, long own) => sent != own && sent != None;
}
