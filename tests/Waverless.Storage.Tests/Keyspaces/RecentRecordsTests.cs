using Waverless.Storage.Apply;
using Waverless.Storage.Native;

namespace Waverless.Storage.Keyspaces;

/// <summary>Compares two keyspaces of one database, of which only one has the table.</summary>
public sealed class RecentRecordsTests : IDisposable
{
    private const int Slots = 64;
    private const int Partitions = 3;
    private const int Names = 6;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly RecentRecords _table = new(Slots * RecentRecords.RecordBytesMax);
    private readonly RocksKeyspace _cached;
    private readonly RocksKeyspace _plain;

    public RecentRecordsTests()
    {
        var database = RocksDatabase.Open(_folder.FullName, RocksTuning.Small);
        _cached = new(database, _folder.FullName, recent: _table);
        _plain = new(database, _folder.FullName);
    }

    public void Dispose()
    {
        _cached.Dispose();
        _plain.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void Reads_and_snapshots_have_the_same_results_as_without_the_table()
    {
        var hits = 0;
        foreach (var seed in TestSeed.Range(3))
        {
            var random = new Random(seed);
            List<(IKeyspaceView Cached, IKeyspaceView Plain)> views = [(_cached, _plain)];
            for (var step = 0; step < 1_000; step++)
            {
                Change(random);
                if (random.Next(20) == 0)
                {
                    views.Add((_cached.OpenSnapshot(), _plain.OpenSnapshot()));
                }

                for (var read = 0; read < 10; read++)
                {
                    var key = KeyOf(random);
                    var (cached, plain) = views[random.Next(2) * random.Next(views.Count)];
                    hits += _table.TryFind(key, _table.Clock, out var found) ? 1 : 0;
                    found.Dispose();
                    Assert.Equal(plain.Get(key, []), cached.Get(key, []));
                    Assert.Equal(Read(plain, key), Read(cached, key));
                }
            }

            foreach (var (cached, plain) in views[1..])
            {
                cached.Dispose();
                plain.Dispose();
            }
        }

        Assert.InRange(hits, 5_000, int.MaxValue);
    }

    [Fact]
    public async Task Concurrent_readers_see_each_batch_whole_and_in_order()
    {
        const int Writes = 5_000;
        var (left, right) = (KeyOf(1, KeySpace.Values, 0), KeyOf(1, KeySpace.Values, 1));
        Write(0);
        var writing = Task.Run(
            () => Enumerable.Range(1, Writes).ToList().ForEach(Write),
            TestContext.Current.CancellationToken
        );

        for (var seen = 0; seen < Writes && !writing.IsFaulted; )
        {
            using var snapshot = _cached.OpenSnapshot();
            var first = NumberIn(_cached, left);
            Assert.InRange(first, seen, Writes);
            seen = NumberIn(_cached, right);
            Assert.InRange(seen, first, Writes);
            Assert.Equal(NumberIn(snapshot, left), NumberIn(snapshot, right));
        }

        await writing;

        void Write(int number)
        {
            var batch = new RecordBatch();
            batch.Put(left, BitConverter.GetBytes(number));
            batch.Put(right, BitConverter.GetBytes(number));
            Assert.True(_cached.Write(batch, sync: false).IsWritten);
        }

        static int NumberIn(IKeyspaceView view, byte[] key) =>
            BitConverter.ToInt32(Read(view, key));
    }

    [Fact]
    public void A_failed_write_and_a_read_that_a_write_has_overtaken_leave_no_record()
    {
        var key = KeyOf(1, KeySpace.Values, 0);
        var batch = new RecordBatch();
        batch.Put(key, "new"u8);
        var before = _table.Clock;
        _table.Add(key, before, new("old"u8));
        Assert.True(_table.TryFind(key, before, out _));

        _table.BeginWrite(batch);
        Assert.False(_table.TryFind(key, _table.Clock, out _));
        _table.EndWrite(batch, isWritten: false);
        _table.Add(key, before, new("old"u8));

        Assert.False(_table.TryFind(key, _table.Clock, out _));
    }

    [Fact]
    public void A_pinned_value_outlasts_a_write()
    {
        var key = KeyOf(1, KeySpace.Values, 0);
        var batch = new RecordBatch();
        batch.Put(key, "new"u8);
        _table.Add(key, _table.Clock, new("old"u8));

        using var pinned = _cached.Pin(key);
        _cached.Write(batch, sync: false);

        Assert.Equal("old"u8, pinned.Bytes);
        Assert.Equal("new"u8.ToArray(), Read(_cached, key));
    }

    [Fact]
    public void The_table_keeps_a_bounded_number_of_small_records()
    {
        var table = new RecentRecords(long.MaxValue);
        var keys = Enumerable
            .Range(0, 2 * RecentRecords.SlotsMax)
            .Select(number =>
                (byte[])[.. KeyOf(1, KeySpace.Values, 0), .. BitConverter.GetBytes(number)]
            )
            .ToList();
        var large = new byte[RecentRecords.RecordBytesMax - keys[0].Length + 1];

        table.Add(keys[0], 0, new(large));
        Assert.False(table.TryFind(keys[0], 0, out _));
        table.Add(keys[0], 0, new(large.AsSpan(1)));
        Assert.True(table.TryFind(keys[0], 0, out _));
        keys.ForEach(key => table.Add(key, 0, default));

        Assert.InRange(
            keys.Count(key => table.TryFind(key, 0, out _)),
            RecentRecords.SlotsMax / 2,
            RecentRecords.SlotsMax
        );
    }

    private static byte[] KeyOf(int partition, KeySpace space, int name) =>
        [0, 0, 0, (byte)partition, (byte)space, (byte)name];

    private static byte[] KeyOf(Random random) =>
        KeyOf(
            1 + random.Next(Partitions),
            random.GetItems([KeySpace.Values, KeySpace.Records, KeySpace.Deadlines], 1)[0],
            random.Next(Names)
        );

    private static byte[] ValueOf(Random random)
    {
        var value = new byte[random.GetItems([0, 8, 8, 8, RecentRecords.RecordBytesMax], 1)[0]];
        random.NextBytes(value);
        return value;
    }

    private static byte[]? Read(IKeyspaceView view, byte[] key)
    {
        using var value = view.Pin(key);
        return value.IsFound ? value.Bytes.ToArray() : null;
    }

    /// <summary>Makes a change of the kinds that commits, erasures, expiry, moves and loads make.</summary>
    private void Change(Random random)
    {
        var batch = new RecordBatch();
        var key = KeyOf(random);
        byte[] partition = key[..4];
        byte[] next = [0, 0, 0, (byte)(key[3] + 1)];
        switch (random.Next(100))
        {
            case 0:
                _cached.Drop(partition, next, wasVisible: true);
                batch.DeleteRange(partition, next);
                break;
            case 1:
                batch.DeleteRange(key, [.. key[..^1], Names]);
                break;
            case 2:
                using (var load = _cached.BeginLoad())
                {
                    load.Add(key, ValueOf(random));
                    load.Complete();
                }

                return;
            case < 30:
                key.CopyTo(batch.Delete(key.Length));
                break;
        }

        for (var count = random.Next(4); count > 0; count--)
        {
            batch.Put(KeyOf(random), ValueOf(random));
        }

        Assert.True(_cached.Write(batch, sync: false).IsWritten);
    }
}
