using System.Buffers;
using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Native;
using Waverless.Testing.Contracts;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage;

/// <summary>
/// Earlier versions reused the numbers of deleted partitions. Such a store can be opened, and the
/// data of the deleted partition is not visible.
/// </summary>
public sealed class ReusedNumberTests : IAsyncDisposable
{
    private static readonly PartitionId Deleted = new("old", 0);
    private static readonly PartitionId Successor = new("new", 0);
    private static readonly PartitionId Later = new("later", 0);

    private readonly RocksDbPlace _place = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    [Fact]
    public async Task A_reused_partition_number_exposes_no_data_of_the_deleted_partition()
    {
        await using (var engine = await OpenAsync())
        {
            await PutAsync(engine, Deleted, "k");
            await PutAsync(engine, new("third", 0), "k");
        }

        await using (var engine = await OpenAsync())
        {
            // A node of a cluster stores its placement map before it deletes a partition.
            ((IPartitionTransfer)engine).SaveNodeState("map"u8);
            ((IPartitionTransfer)engine).Delete(Deleted);
            ((IPartitionTransfer)engine).Delete(new("third", 0));
        }

        ReuseNumber(1);
        for (var start = 0; start < 2; start++)
        {
            await using var engine = await OpenAsync();
            Assert.False(await HasAsync(engine, Successor, "k"));
            await PutAsync(engine, Successor, $"other{start}");
            await PutAsync(engine, Later, $"other{start}");
            Assert.False(await HasAsync(engine, Successor, "k"));
            Assert.False(await HasAsync(engine, Later, "k"));
            Assert.True(await HasAsync(engine, Successor, "other0"));
            Assert.Equal([], (await engine.VerifyAsync(Ct)).Defects);
        }
    }

    /// <summary>Changes the store to the state that an earlier version would have left.</summary>
    private void ReuseNumber(uint number)
    {
        var folder = _place.Options().Folder;
        using var keyspace = new RocksKeyspace(
            RocksDatabase.Open(folder, RocksTuning.Small),
            folder
        );
        var node = new PartitionKeys(PartitionDirectory.NodeNumber);
        var batch = new RecordBatch();
        node.Prefix(batch.Delete(PartitionKeys.PrefixBytes + 1), KeySpace.Meta)[0] =
            NodeRecord.Numbers;
        var name = new byte[PartitionKeys.PrefixBytes + 2 + Successor.App.Length];
        var rest = node.Prefix(name, KeySpace.Meta);
        rest[0] = 1;
        rest[1] = (byte)Successor.Number;
        System.Text.Encoding.UTF8.GetBytes(Successor.App, rest[2..]);
        var value = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(value, number);
        batch.Put(name, value);
        Assert.True(keyspace.Write(batch, sync: true).IsWritten);
    }

    private async Task<RocksDbStorageEngine> OpenAsync() =>
        (RocksDbStorageEngine)
            await _place.OpenAsync(new RecordingListener(), new StorageContractLimits());

    private static async Task PutAsync(RocksDbStorageEngine engine, PartitionId p, string key)
    {
        var commit = new Commit();
        commit.Put(System.Text.Encoding.UTF8.GetBytes(key), "value"u8);
        Assert.True((await engine.CommitAsync(p, commit, Ct)).IsCommitted);
    }

    private static async Task<bool> HasAsync(
        RocksDbStorageEngine engine,
        PartitionId p,
        string key
    ) => (await engine.GetAsync(p, key, default, new ArrayBufferWriter<byte>(), Ct)).Found;
}
