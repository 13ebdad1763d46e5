using Waverless.Kv;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Apply;

public sealed class PartitionStateTests
{
    private static readonly PartitionKeys Keys = new(1);
    private readonly MemoryKeyspace _keyspace = new(new MemoryVolume());

    [Fact]
    public void An_empty_partition_loads_with_zero_revision_time_and_floor()
    {
        var state = PartitionState.Load(_keyspace, Keys);
        Assert.Equal((0u, 0L, 0u), (state.LastRevision, state.StoreTimeMs, state.ChangeLogFloor));
    }

    [Fact]
    public void Store_time_never_decreases_and_is_recovered_on_load()
    {
        Commit(1000);
        Assert.Equal(1000, PartitionState.Load(_keyspace, Keys).StoreTimeMs);
        Commit(400);
        Assert.Equal(1000, PartitionState.Load(_keyspace, Keys).StoreTimeMs);
        Commit(1001);
        var state = PartitionState.Load(_keyspace, Keys);
        Assert.Equal((3u, 1001L), (state.LastRevision, state.StoreTimeMs));
    }

    [Fact]
    public void The_floor_is_recovered_after_trimming()
    {
        for (var i = 0; i < 40; i++)
        {
            Commit(i, kept: 8);
        }

        var state = PartitionState.Load(_keyspace, Keys);
        Assert.Equal(40u, state.LastRevision);
        Assert.InRange(state.ChangeLogFloor, 31u, 32u);
        using var log = KeyspaceScan.OpenChangeLog(_keyspace, Keys, 0);
        Assert.True(log.MoveNext());
    }

    private void Commit(long storeTimeMs, int kept = 65_536)
    {
        var partition = new Partition(
            new EngineContext
            {
                Keyspace = _keyspace,
                Limits = new StorageLimits { ChangeLogCommitsMax = kept },
                Listener = new RecordingListener(),
                Identity = new StoreIdentity(1, Guid.Empty, IsNew: true),
                Time = TimeProvider.System,
                Sync = false,
            },
            new PartitionId("shop", 0),
            Keys.Number
        );
        var commit = new Commit();
        commit.Stamp(default, storeTimeMs, 0);
        Assert.True(partition.CommitOne(commit).IsCommitted);
    }
}
