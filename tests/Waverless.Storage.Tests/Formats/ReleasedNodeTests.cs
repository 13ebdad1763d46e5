using System.Buffers;
using System.IO.Compression;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Waverless.Events;
using Waverless.History;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Storage.History;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Formats;

/// <summary>
/// Opens a data folder of a node of the first released version (format 4). The app 'shop' contains
/// a key that was written three times, a batch with an idempotency key, a blob of 100,000 bytes, a
/// timer for 2090, and a dead letter.
/// </summary>
public sealed class ReleasedNodeTests : IAsyncDisposable
{
    private static readonly PartitionId Shop = new("shop", 0);

    private readonly RocksDbPlace _place = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    [Fact]
    public async Task A_data_folder_of_a_released_node_opens_with_all_its_data()
    {
        var zip = Path.Combine(AppContext.BaseDirectory, "Formats", "Samples", "format-4.zip");
        await ZipFile.ExtractToDirectoryAsync(zip, _place.Folder, Ct);
        var options = _place.Options() with { Folder = Path.Combine(_place.Folder, "store") };

        // Idempotency keys are kept for one day.
        var time = new FakeTimeProvider(new(2026, 12, 22, 18, 0, 0, TimeSpan.Zero));
        for (var start = 0; start < 2; start++)
        {
            await using var engine = new RocksDbStorageEngine(options);
            await engine.OpenAsync(new RecordingListener(), time, Ct);
            Assert.Equal(1u, engine.Incarnation);
            Assert.False(((IStoreIdentity)engine).IsNewStore);
            Assert.Equal("2", await ReadAsync(engine, "count"));
            Assert.Equal("0", await ReadAsync(engine, "account_7"));
            Assert.Equal("bad", await ReadAsync(engine, "poison_1"));
            await AssertSystemRecordsAsync(engine);
            Assert.Equal(1, ((IDeferredWork)engine).DeferredIn(Shop).Timers);
            var dead = new EventQuery("poison", EventState.Dead);
            Assert.Single(await engine.ReadEventsAsync(Shop, dead, default, 9, Ct));
            var changes = ((IChangeHistory)engine).ReadChanges(
                Shop,
                "count"u8.ToArray(),
                new ChangeQuery(ulong.MaxValue, long.MaxValue, 9)
            );
            Assert.Equal(
                ["2", "1", "0"],
                changes.Changes.Select(change => Encoding.UTF8.GetString(change.Value!))
            );
            Assert.Equal([], (await engine.VerifyAsync(Ct)).Defects);
        }

        using var history = new FileHistoryStore(
            Path.Combine(_place.Folder, "history"),
            new HistoryStoreOptions(1 << 20, TimeSpan.FromDays(36_500)),
            TimeProvider.System,
            NullLogger.Instance
        );
        history.Open();
        Assert.True(history.Bytes > 0);
    }

    private static async Task AssertSystemRecordsAsync(RocksDbStorageEngine engine)
    {
        var range = KvRange.Prefix("", 1000);
        var page = await engine.ScanAsync(Shop, range, ReadOptions.System, Ct);
        var chunks = page.Entries.Where(entry => BlobKeys.IsChunk(entry.Key.Span)).ToList();
        Assert.Equal(100_000, chunks.Sum(chunk => chunk.Value.Length));
        Assert.Single(page.Entries, entry => entry.Key.Span.StartsWith("idempotency/b/"u8));
    }

    private static async Task<string?> ReadAsync(RocksDbStorageEngine engine, string key)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await engine.GetAsync(Shop, key, default, into, Ct);
        return read.Found ? Encoding.UTF8.GetString(into.WrittenSpan) : null;
    }
}
