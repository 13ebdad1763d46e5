using System.Text;
using Microsoft.Extensions.Time.Testing;
using Waverless.Events;
using Waverless.History;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Testing.Contracts;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage;

/// <summary>Ids and revisions of a store are never reused, even if all data was lost.</summary>
public sealed class StoreIdentityTests
{
    private static readonly PartitionId P = new("shop", 0);

    private readonly FakeTimeProvider _time = new(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_recreated_store_has_a_higher_incarnation_and_a_new_id()
    {
        await using var place = new RocksDbPlace { Time = _time };
        var first = await LifeAsync(place);
        Assert.True(first.IsNew);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(first with { IsNew = false }, await LifeAsync(place));

        Directory.Delete(place.Options().Folder, recursive: true);
        var second = await LifeAsync(place);
        Assert.True(second.IsNew);
        Assert.NotEqual(first.StoreId, second.StoreId);
        Assert.True(second.Incarnation > first.Incarnation);
    }

    [Fact]
    public async Task A_store_without_an_id_is_assigned_an_id_and_keeps_its_incarnation()
    {
        var disk = new MemoryDisk();
        using (var keyspace = new MemoryKeyspace(disk.Volume))
        {
            Assert.True(StoreHeader.Write(keyspace, StoreHeader.FormatVersion, 7).IsWritten);
        }

        var first = await LifeAsync(disk);
        Assert.Equal(7u, first.Incarnation);
        Assert.NotEqual(Guid.Empty, first.StoreId);
        Assert.False(first.IsNew);
        Assert.Equal(first, await LifeAsync(disk));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task In_a_cluster_revisions_of_a_lost_partition_never_repeat(bool inMemory)
    {
        var before = new Revision();
        for (var life = 0; life < 3; life++)
        {
            await using StoragePlace place = inMemory ? new MemoryPlace() : new RocksDbPlace();
            place.Time = _time;
            await using var engine = await OpenAsync(place);
            for (var i = 0; i < 3; i++)
            {
                var revision = await PutAsync(engine, $"{i}");
                Assert.True(revision.Number > before.Number);
                Assert.True(i == 0 || revision.Number == before.Number + 1);
                before = revision;
            }

            Assert.Equal([], (await ((IStoreMaintenance)engine).VerifyAsync(Ct)).Defects);
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        // JavaScript can represent this number exactly.
        Assert.True(before.Number < 1UL << 53);
    }

    [Fact]
    public async Task The_history_of_a_partition_in_a_cluster_begins_with_its_first_change()
    {
        await using var place = new MemoryPlace { Time = _time };
        await using var engine = await OpenAsync(place);
        var first = await PutAsync(engine, "1");
        await foreach (var change in engine.WatchAsync(P, default, Ct))
        {
            Assert.Equal((first, KvChangeKind.Set), (change.Revision, change.Kind));
            break;
        }

        var query = new ChangeQuery(ulong.MaxValue, _time.GetUtcNow().ToUnixTimeMilliseconds(), 9);
        var changes = ((IChangeHistory)engine).ReadChanges(P, "k"u8.ToArray(), query);
        Assert.Equal((0ul, true), (changes.Floor, changes.IsCovered));
        Assert.Single(changes.Changes);
    }

    [Fact]
    public async Task Messages_of_a_partition_whose_store_was_lost_are_accepted()
    {
        await using var target = new MemoryPlace();
        await using var engine = await OpenAsync(target);
        for (var life = 0; life < 2; life++)
        {
            await using var source = new MemoryPlace { Time = _time };
            await using var sender = await OpenAsync(source);
            for (var i = 0; i < 5; i++)
            {
                await AcceptAsync(engine, (await PutAsync(sender, "sent")).Number);
            }

            _time.Advance(TimeSpan.FromMinutes(1));
        }

        var inbox = new EventQuery("f", EventState.Ready);
        var events = await engine.ReadEventsAsync(new("bank", 0), inbox, default, 99, Ct);
        Assert.Equal(10, events.Count);
    }

    private static async Task<StoreIdentity> LifeAsync(StoragePlace place)
    {
        await using var engine = await OpenAsync(place);
        return LifeOf(engine);
    }

    private static async Task<StoreIdentity> LifeAsync(MemoryDisk disk)
    {
        await using var engine = new MemoryStorageEngine(null, disk);
        await engine.OpenAsync(new RecordingListener(), TimeProvider.System, Ct);
        return LifeOf(engine);
    }

    private static StoreIdentity LifeOf(IStorageEngine engine)
    {
        var life = (IStoreIdentity)engine;
        return new StoreIdentity(engine.Incarnation, life.StoreId, life.IsNewStore);
    }

    private static async Task<IStorageEngine> OpenAsync(StoragePlace place)
    {
        var engine = await place.OpenAsync(new RecordingListener(), new StorageContractLimits());
        ((IStoreIdentity)engine).UseTimeBasedRevisions();
        return engine;
    }

    private static async Task<Revision> PutAsync(IStorageEngine engine, string value)
    {
        var commit = new Commit();
        commit.Put("k"u8, Encoding.UTF8.GetBytes(value));
        var result = await engine.CommitAsync(P, commit, Ct);
        Assert.True(result.IsCommitted, result.Reason);
        return result.Revision;
    }

    private static async Task AcceptAsync(IStorageEngine engine, ulong revision)
    {
        var commit = new Commit();
        var record = new EventRecord { Kind = EventKind.Message };
        commit.Accept(P, revision, 0, "f"u8, EventState.Ready, 0, 0, record);
        Assert.True((await engine.CommitAsync(new("bank", 0), commit, Ct)).IsCommitted);
    }
}
