using System.Buffers.Binary;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Integrity;

public sealed class HistoryCheckTests
{
    [Fact]
    public void The_check_compares_the_last_change_of_at_most_ComparedKeysMax_keys()
    {
        const int More = 10;
        using var empty = new MemoryKeyspace(new MemoryVolume());
        var defects = new DefectList();
        var check = new HistoryCheck(new("shop", 0), new PartitionKeys(1), empty, defects);
        var changes = new ChangeRecord();
        Span<byte> key = stackalloc byte[sizeof(int)];
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        changes.Begin(0);
        for (var i = 0; i < HistoryCheck.ComparedKeysMax + More; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(key, i);
            changes.Set(key, default);
        }

        BinaryPrimitives.WriteUInt64BigEndian(number, 1);
        check.CheckCommit(number, changes.Encoded);

        // The store is empty, so each compared key is a defect. Keys that are already tracked are
        // compared even above the limit.
        changes.Begin(0);
        changes.Delete([0, 0, 0, 0]);
        BinaryPrimitives.WriteUInt64BigEndian(number, 2);
        check.CheckCommit(number, changes.Encoded);
        check.End();

        Assert.Equal(HistoryCheck.ComparedKeysMax - 1, defects.Count);
    }
}
