using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;

namespace Waverless.Storage.Objects;

/// <summary>Identifies an object, which contains consecutive chunks of one blob.</summary>
/// <remarks>
/// The id names the only records that can refer to the object. The names are part of the disk format.
/// </remarks>
/// <param name="Home">Prefix of the object in the bucket. Empty for a file of the node.</param>
/// <param name="Blob">Id of the blob.</param>
/// <param name="First">Number of the first chunk.</param>
/// <param name="Last">Number of the last chunk.</param>
/// <param name="Attempt">Random number, so that no name is written twice.</param>
internal readonly record struct ObjectId(Guid Home, Guid Blob, uint First, uint Last, ulong Attempt)
{
    public const int Bytes = HomeBytes + NameBytes;

    private const int HomeBytes = 16;
    private const int NameBytes = 32;
    private const int FolderChars = 9;

    public bool IsInBucket => Home != Guid.Empty;

    /// <summary>Returns the prefix of a partition's files, from its number on this node.</summary>
    public static string FolderOf(uint partition) => $"{partition:x8}/";

    /// <summary>Returns the prefix of a home in the bucket.</summary>
    public static string PrefixOf(Guid home) => $"waverless/{home:N}/";

    public static ObjectId Create(Guid home, Guid blob, uint first, uint last) =>
        new(home, blob, first, last, BitConverter.ToUInt64(Guid.NewGuid().ToByteArray()));

    public static ObjectId Read(ReadOnlySpan<byte> from) =>
        new(
            new Guid(from[..16]),
            new Guid(from[16..32]),
            BinaryPrimitives.ReadUInt32BigEndian(from[32..]),
            BinaryPrimitives.ReadUInt32BigEndian(from[36..]),
            BinaryPrimitives.ReadUInt64BigEndian(from[40..])
        );

    /// <summary>Parses the name of a file. Returns null if the node has not created the name.</summary>
    public static (uint Partition, ObjectId Id)? ParseFile(string name)
    {
        Span<byte> id = stackalloc byte[Bytes];
        id.Clear();
        return
            name.Length == FolderChars + (2 * NameBytes)
            && uint.TryParse(
                name.AsSpan(0, FolderChars - 1),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var partition
            )
            && Convert.FromHexString(name.AsSpan(FolderChars), id[HomeBytes..], out _, out _)
                == OperationStatus.Done
            ? (partition, Read(id))
            : null;
    }

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        Home.TryWriteBytes(bytes);
        Blob.TryWriteBytes(bytes.AsSpan(16));
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(32), First);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(36), Last);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(40), Attempt);
        return bytes;
    }

    /// <summary>Returns the name of the object in the bucket, or in the folder.</summary>
    /// <param name="partition">Number of the partition on this node.</param>
    public string NameIn(uint partition) =>
        (IsInBucket ? PrefixOf(Home) : FolderOf(partition))
        + Convert.ToHexStringLower(Encode().AsSpan(HomeBytes));
}
