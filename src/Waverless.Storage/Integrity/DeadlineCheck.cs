using System.Buffers.Binary;
using System.Text;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Integrity;

/// <summary>
/// Checks that the index of deadlines contains every value that has a deadline. A value that is
/// missing from the index would never be deleted.
/// </summary>
internal sealed class DeadlineCheck(
    PartitionId id,
    PartitionKeys keys,
    IKeyspaceView snapshot,
    DefectList defects
)
{
    private const int HeadBytes = sizeof(long) + 1;

    /// <summary>Checks that the deadline of a value, if it has one, is in the index.</summary>
    public void CheckValue(KeyArea area, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        var deadlineMs = StoredValue.DeadlineMs(stored);
        if (deadlineMs == 0)
        {
            return;
        }

        var listed = new byte[PartitionKeys.DeadlineBytes(key)];
        keys.Deadline(listed, deadlineMs, area, key);
        Span<byte> revision = stackalloc byte[sizeof(ulong)];
        if (
            snapshot.GetHead(listed, revision) < sizeof(ulong)
            || BinaryPrimitives.ReadUInt64LittleEndian(revision) != StoredValue.Revision(stored)
        )
        {
            AddDefect($"the deadline of key '{Encoding.UTF8.GetString(key)}' is not in the index");
        }
    }

    /// <summary>
    /// Checks the format of an entry in the deadline index. Overwriting a key can leave a stale entry
    /// in the index. A stale entry is not a defect: it is deleted when its deadline passes.
    /// </summary>
    public void CheckEntry(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> value)
    {
        if (
            entry.Length <= HeadBytes
            || entry[sizeof(long)] > (byte)KeyArea.System
            || value.Length != sizeof(ulong)
        )
        {
            AddDefect($"the deadline index entry {Convert.ToHexString(entry)} is invalid");
        }
    }

    private void AddDefect(string what) => defects.Add($"{id}: {what}");
}
