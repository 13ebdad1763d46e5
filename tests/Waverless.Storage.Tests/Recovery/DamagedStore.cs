using System.Buffers;
using System.Text;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Recovery;

/// <summary>A store whose files can be damaged, and a record of its acknowledged writes.</summary>
internal sealed class DamagedStore : IAsyncDisposable
{
    private readonly RocksDbPlace _place = new(StorageDurability.Process);
    private readonly Dictionary<(PartitionId, string), string> _written = [];
    private readonly Dictionary<PartitionId, Revision> _revisions = [];

    public string Folder => _place.Options().Folder;

    /// <summary>All values that were ever written to a key.</summary>
    private readonly HashSet<(PartitionId, string, string)> _everWritten = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    public async Task<RocksDbStorageEngine> OpenAsync()
    {
        var engine = new RocksDbStorageEngine(_place.Options());
        await engine.OpenAsync(new RecordingListener(), TimeProvider.System, Ct);
        return engine;
    }

    public async Task PutAsync(RocksDbStorageEngine engine, PartitionId p, string key, string value)
    {
        var commit = new Commit();
        commit.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        var result = await engine.CommitAsync(p, commit, Ct);
        Assert.True(result.IsCommitted, result.Reason);
        var before = _revisions.GetValueOrDefault(p);
        Assert.True(
            (result.Revision.Incarnation, result.Revision.Number).CompareTo(
                (before.Incarnation, before.Number)
            ) > 0,
            $"{result.Revision} was issued before"
        );
        _revisions[p] = result.Revision;
        _written[(p, key)] = value;
        _everWritten.Add((p, key, value));
    }

    public async Task WriteAsync(int count, int partitions = 1)
    {
        await using var engine = await OpenAsync();
        for (var i = 0; i < count; i++)
        {
            await PutAsync(engine, new("shop", i % partitions), $"k{i % 97}", $"{i}");
        }
    }

    /// <summary>Deletes a partition, like after its move to another node.</summary>
    public void Delete(RocksDbStorageEngine engine, PartitionId p)
    {
        ((IPartitionTransfer)engine).Delete(p);
        _revisions.Remove(p);
        foreach (var key in _written.Keys.Where(key => key.Item1 == p).ToList())
        {
            _written.Remove(key);
        }
    }

    /// <summary>Returns the log files, oldest first.</summary>
    public List<string> Logs() => LogScan.FilesOf(Folder);

    /// <summary>
    /// Returns the number of missing acknowledged values. Fails if a value was never written.
    /// </summary>
    public async Task<int> CountLostAsync(RocksDbStorageEngine engine)
    {
        var lost = 0;
        foreach (var ((partition, key), value) in _written)
        {
            var into = new ArrayBufferWriter<byte>();
            var read = await engine.GetAsync(partition, key, default, into, Ct);
            var found = read.Found ? Encoding.UTF8.GetString(into.WrittenSpan) : null;
            Assert.True(
                found is null || _everWritten.Contains((partition, key, found)),
                $"{partition} has {key}={found}, which was never written to it"
            );
            lost += found == value ? 0 : 1;
        }

        return lost;
    }

    public static void Flip(string file, long at)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite);
        stream.Position = at;
        var found = stream.ReadByte();
        stream.Position = at;
        stream.WriteByte((byte)(found ^ 0x10));
    }

    public static void Truncate(string file, long length)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite);
        stream.SetLength(length);
    }
}
