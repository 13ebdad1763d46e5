using System.Buffers.Binary;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Kv.Transfer;

/// <summary>Marks an engine that obeys <see cref="PartitionFence"/> and can be repartitioned.</summary>
internal interface IRepartitionable
{
    /// <summary>Returns the <see cref="Apps.AppGeneration"/> that a local partition stores.</summary>
    long GenerationOf(PartitionId partition) => Apps.AppGeneration.None;

    /// <summary>Gives an open engine the kinds of records, which its erasures need.</summary>
    void UseKinds(Plugins plugins);
}

/// <summary>State of a partition during a repartitioning. The values are part of the disk format.</summary>
internal enum FencePhase : byte
{
    /// <summary>No records are moving.</summary>
    Stable = 0,

    /// <summary>Incoming copies are hidden, and each changed record gets a mark.</summary>
    Copying = 1,

    /// <summary>Incoming copies are hidden. Commits can only accept and complete events.</summary>
    Frozen = 2,

    /// <summary>Incoming copies are hidden, and all commits are rejected.</summary>
    Closed = 3,

    /// <summary>The new layout applies. Records that have been copied elsewhere are hidden.</summary>
    Cleaning = 4,

    /// <summary>The repartitioning was cancelled. Incoming copies are hidden.</summary>
    Undoing = 5,
}

/// <summary>
/// System record with the layout that a partition belongs to. The store checks it for each read and commit,
/// so that a node with an outdated layout gets an error instead of wrong data.
/// </summary>
/// <param name="Epoch">Epoch of the layout.</param>
/// <param name="Phase">State of the partition. It does not restrict commits that relocate records.</param>
internal sealed record PartitionFence(uint Epoch, FencePhase Phase)
{
    /// <summary>Epoch of a layout that a node assumes. Only partitions without a fence accept it.</summary>
    public const uint Assumed = uint.MaxValue;

    public const int Bytes = sizeof(uint) + 1;

    public static ReadOnlySpan<byte> Key => "layout/fence"u8;

    public bool IsMoving => Phase != FencePhase.Stable;

    /// <summary>Kind of the marks whose records are hidden while <see cref="IsMoving"/> is true.</summary>
    public RelocationMark Hidden =>
        Phase == FencePhase.Cleaning ? RelocationMark.Outgoing : RelocationMark.Incoming;

    public static PartitionFence Decode(ReadOnlySpan<byte> value) =>
        new(BinaryPrimitives.ReadUInt32LittleEndian(value), (FencePhase)value[sizeof(uint)]);

    public static string ReasonFor(string app) =>
        CopiedErrors.Track(
            $"App '{app}' is being repartitioned, or is not deployed on this host. Nothing was written; "
                + "try again.",
            FailureCode.Repartitioned
        );

    public static CommitResult Rejection(string app) =>
        CommitResult.Rejected(
            CommitRejection.Unavailable,
            ReasonFor(app),
            FailureCode.Repartitioned
        );

    /// <summary>Returns whether the layout with the given epoch has been replaced.</summary>
    public bool Rejects(uint epoch) => epoch == Assumed || (epoch != 0 && epoch < Epoch);

    public void ThrowIfRejected(PartitionId partition)
    {
        if (Rejects(partition.Epoch))
        {
            throw new StorageException(StorageError.Unavailable, ReasonFor(partition.App))
            {
                Code = FailureCode.Repartitioned,
            };
        }
    }

    public void AddTo(Commit commit)
    {
        Span<byte> value = stackalloc byte[Bytes];
        BinaryPrimitives.WriteUInt32LittleEndian(value, Epoch);
        value[sizeof(uint)] = (byte)Phase;
        commit.Put(Key, value, KeyArea.System);
    }
}
