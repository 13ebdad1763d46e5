using System.Buffers.Binary;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Computes the first revision number of a partition that is restored, or created in a cluster.
/// Other nodes, clients and external systems store plain revision numbers, for example as fencing
/// tokens. These numbers must never repeat, even if all earlier data of the partition is lost. The
/// first number is therefore computed from the current time, and grows faster than commits consume
/// numbers.
/// </summary>
internal static class FirstRevision
{
    /// <summary>
    /// The first revision number is the time in milliseconds since 2020, shifted left by this many
    /// bits. This reserves 1,024 numbers per millisecond. A partition that averages fewer than a million
    /// commits per second therefore never reaches the first number of a new or restored partition that
    /// replaces it. Until the year 2298, the numbers stay below 2^53, so JavaScript represents them
    /// exactly.
    /// </summary>
    private const int NumbersPerMsBits = 10;

    /// <summary>Timestamp of the commit that creates a partition.</summary>
    public const long CreationTimeMs = 0;

    /// <summary>
    /// Number of revisions that a restore skips after the newest revision in the backup. Used only if
    /// the time-based first revision would not be higher than that revision, for example because the
    /// clock is wrong.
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
