using System.Buffers;
using System.Text;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Logs;

/// <summary>
/// A partition in a shared log: a checkpoint of 40 MB with 400 values, and two log entries, which
/// replace the first value and delete the last one.
/// </summary>
internal sealed class LoadedPartition
{
    public const int Values = 400;
    public const int ValueBytes = 100_000;

    public static readonly PartitionId Id = new("shop", 0);

    private readonly List<MovedRecord> _records = [];
    private readonly TestLog _log = new();

    private LoadedPartition() { }

    /// <summary>The partition, as its next owner opens it.</summary>
    public LogHead Head { get; private set; } = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static async Task<LoadedPartition> CreateAsync()
    {
        var made = new LoadedPartition();
        await using var engine = await OpenAsync(new MemoryStorageEngine(), made._log);
        for (var number = 0; number < Values; number++)
        {
            await CommitAsync(engine, commit => commit.Put(Key(number), Value(number)));
        }

        using (var export = ((IPartitionTransfer)engine).Export(Id))
        {
            Assert.True(export.ReadNext(made._records, int.MaxValue));
        }

        made._log.Batches.Clear();
        await CommitAsync(engine, static commit => commit.Put(Key(0), "new"u8));
        await CommitAsync(engine, static commit => commit.Delete(Key(Values - 1)));
        var last = ((IPartitionTransfer)engine).LastRevisionOf(Id);
        made.Head = new LogHead(Id, 1, 1, last.Incarnation, last.Number);
        return made;
    }

    /// <summary>Opens an engine that uses a log.</summary>
    public static async Task<T> OpenAsync<T>(T engine, ISharedLog log)
        where T : IStorageEngine
    {
        ((ILoggedEngine)engine).UseLog(new LogSource { Log = log });
        await engine.OpenAsync(new RecordingListener(), TimeProvider.System, Ct);
        return engine;
    }

    /// <summary>Reads records of the checkpoint.</summary>
    public void ReadRecords(ILogReader reader, int from = 0, int count = int.MaxValue)
    {
        foreach (var record in _records.Skip(from).Take(count))
        {
            reader.AddRecord(record.Key.Span, record.Value!.Value.Span);
        }
    }

    /// <summary>Reads the whole partition.</summary>
    public void ReadAll(ILogReader reader)
    {
        ReadRecords(reader);
        ReadEntries(reader);
    }

    /// <summary>Reads the entries of the log.</summary>
    public void ReadEntries(ILogReader reader) =>
        _log.Batches.ForEach(batch => reader.AddEntry(batch));

    /// <summary>Checks that an engine has loaded the partition.</summary>
    public static async Task AssertLoadedAsync(IStorageEngine engine)
    {
        Assert.Equal("new"u8.ToArray(), await ReadAsync(engine, 0));
        Assert.Null(await ReadAsync(engine, Values - 1));
        for (var number = 1; number < Values - 1; number++)
        {
            Assert.Equal(Value(number), await ReadAsync(engine, number));
        }
    }

    public static async Task<byte[]?> ReadAsync(IStorageEngine engine, int number)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await engine.GetAsync(Id, new KvKey(Key(number)), default, into, Ct);
        return read.Found ? into.WrittenSpan.ToArray() : null;
    }

    private static byte[] Key(int number) => Encoding.UTF8.GetBytes($"key{number:D5}");

    private static byte[] Value(int number)
    {
        var value = new byte[ValueBytes];
        new Random(number).NextBytes(value);
        return value;
    }

    private static async Task CommitAsync(MemoryStorageEngine engine, Action<Commit> change)
    {
        var commit = new Commit();
        change(commit);
        Assert.True((await engine.CommitAsync(Id, commit, Ct)).IsCommitted);
    }
}
