using System.Buffers.Binary;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Computes the first revision number of a restored partition or of a new partition in a cluster.
/// </summary>
/// <remarks>
/// Revision numbers must never repeat, even after a total data loss, because other systems use them,
/// for example as fencing tokens. The first number is therefore derived from the current time.
/// </remarks>
internal static class FirstRevision
{
    /// <summary>
    /// Number of bits by which the time (milliseconds since 2020) is shifted left to form the first
    /// revision number.
    /// </summary>
    /// <remarks>
    /// The shift reserves 1,024 numbers per millisecond. Numbers do not repeat as long as a partition
    /// averages fewer than a million commits per second. They stay below 2^53, JavaScript's limit for
    /// exact integers, until the year 2298.
    /// </remarks>
    private const int NumbersPerMsBits = 10;

    /// <summary>Timestamp of the commit that creates a partition.</summary>
    public const long CreationTimeMs = 0;

    /// <summary>
    /// Number of revisions that a restore skips if the time-based first revision is not higher than
    /// the backup's newest revision. This can happen if the clock is wrong.
    /// </summary>
    private const ulong Gap = 1UL << 40;

    private static readonly DateTimeOffset Epoch = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// Returns the number after which the revisions of a new partition start. 0 if the clock is
    /// before 2020.
    /// </summary>
    public static ulong After(DateTimeOffset now) =>
        now <= Epoch ? 0 : (ulong)(now - Epoch).TotalMilliseconds << NumbersPerMsBits;

    /// <summary>
    /// Returns the number after which the revisions of a restored partition start.
    /// </summary>
    /// <param name="now">Time of the restore.</param>
    /// <param name="last">Newest revision number in the backup.</param>
    public static ulong After(DateTimeOffset now, ulong last) =>
        After(now) is var number && number > last ? number : last + Gap;

    /// <summary>
    /// Returns whether a revision number belongs to the commit that created an empty partition.
    /// </summary>
    public static bool IsCreation(IKeyspaceView keyspace, PartitionKeys keys, ulong number)
    {
        Span<byte> key = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        Span<byte> time = stackalloc byte[ChangeRecord.TimeBytes];
        keys.ChangeLog(key, number);
        return keyspace.GetHead(key, time) == ChangeRecord.TimeBytes
            && BinaryPrimitives.ReadInt64LittleEndian(time) == CreationTimeMs;
    }

    /// <summary>
    /// Adds an empty commit with the given revision number to a batch. The change log starts with
    /// this commit, and later revisions continue from its number.
    /// </summary>
    public static void Begin(RecordBatch batch, PartitionKeys keys, ulong number, long storeTimeMs)
    {
        Span<byte> key = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        Span<byte> record = stackalloc byte[ChangeRecord.TimeBytes];
        keys.ChangeLog(key, number);
        BinaryPrimitives.WriteInt64LittleEndian(record, storeTimeMs);
        batch.Put(key, record);
        Span<byte> floor = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(floor, number - 1);
        keys.Prefix(key, KeySpace.ChangeLogFloor);
        batch.Put(key[..PartitionKeys.PrefixBytes], floor);
    }
}
