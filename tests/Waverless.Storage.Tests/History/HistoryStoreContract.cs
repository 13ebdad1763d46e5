using System.Diagnostics.Metrics;
using Microsoft.Extensions.Time.Testing;
using Waverless.Apps;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Storage.History;

/// <summary>Tests for all stores of the invocation history.</summary>
public abstract class HistoryStoreContract
{
    private protected static readonly DateTimeOffset Begin = new(
        2026,
        1,
        1,
        0,
        0,
        0,
        TimeSpan.Zero
    );

    private protected FakeTimeProvider Time { get; } = new(Begin);

    private protected abstract IHistoryStore Create(HistoryStoreOptions options);

    private protected static HistoryStoreOptions Large { get; } =
        new(64L << 20, TimeSpan.FromDays(7));

    private protected IHistoryStore Open(HistoryStoreOptions? options = null)
    {
        var store = Create(options ?? Large);
        store.Open();
        return store;
    }

    /// <summary>Creates a minimal record with a number.</summary>
    internal static byte[] Record(ulong number) =>
        HistoryCodec.Encode(
            new HistoryEntry
            {
                Id = new HistoryId(1, 1, number),
                Function = new FunctionAddress("app", "f"),
            }
        );

    private protected byte[] Record(int number, string function = "f", int inputBytes = 0) =>
        HistoryCodec.Encode(
            new HistoryEntry
            {
                Id = new HistoryId(1, Begin.ToUnixTimeMilliseconds(), (ulong)number),
                Function = new FunctionAddress("app", function),
                Outcome = number % 100 == 0 ? InvocationStatus.Failed : InvocationStatus.Completed,
                StartedMicros = (Time.GetUtcNow().ToUnixTimeMilliseconds() + number) * 1_000,
                Input = HistoryPayload.Of(new(new byte[inputBytes]), "text/plain"),
            }
        );

    private protected static List<ulong> Read(IHistoryStore store)
    {
        var all = new AllNumbers();
        store.Read(all);
        return all.Numbers;
    }

    [Fact]
    public void Records_are_read_newest_first()
    {
        using var store = Open();
        Assert.True(store.Append([Record(1), Record(2)]));
        Assert.True(store.Append([Record(3)]));

        Assert.Equal([3, 2, 1], Read(store));
    }

    [Fact]
    public void The_store_drops_the_oldest_records_to_stay_within_BytesMax()
    {
        var options = Large with { BytesMax = 1 << 20 };
        using var store = Open(options);
        for (var i = 1; i <= 1_000; i++)
        {
            Assert.True(store.Append([Record(i, inputBytes: 4_000)]));
            Assert.InRange(store.Bytes, 1, options.BytesMax);
        }

        var numbers = Read(store);
        Assert.InRange(numbers.Count, 200, 262);
        Assert.Equal(Enumerable.Range(0, numbers.Count).Select(i => (ulong)(1_000 - i)), numbers);
    }

    [Fact]
    public void Records_older_than_the_retention_period_are_deleted()
    {
        using var store = Open(Large with { Retention = TimeSpan.FromHours(16) });
        for (var hour = 1; hour <= 100; hour++)
        {
            store.Append([Record(hour)]);
            Time.Advance(TimeSpan.FromHours(1));
        }

        var numbers = Read(store);
        Assert.Equal(100ul, numbers[0]);
        Assert.InRange(numbers.Count, 15, 19);
    }

    [Fact]
    public async Task Paging_filtering_and_lookup_work_with_100000_entries()
    {
        using var store = Open();
        for (var batch = 0; batch < 100; batch++)
        {
            store.Append([
                .. Enumerable.Range((batch * 1_000) + 1, 1_000).Select(i => Record(i, $"f{i % 7}")),
            ]);
        }

        var queue = new HistoryQueue(
            store,
            TaskScheduler.Default,
            new HistoryMetrics(new OwnMeters(), store)
        );
        var history = new InvocationHistory(store, queue);
        var seen = 0;
        var after = HistoryCursor.Newest;
        for (var page = await history.ListAsync(new() { Limit = 1_000 }); ; )
        {
            seen += page.Entries.Count;
            if (page.IsLast)
            {
                break;
            }

            after = HistoryCursor.Of(page.Entries[^1]);
            page = await history.ListAsync(new() { Limit = 1_000, After = after });
        }

        Assert.Equal(100_000, seen);
        var failed = await history.ListAsync(
            new()
            {
                Completed = false,
                Function = "f3",
                Limit = 1_000,
            }
        );
        Assert.Equal(Enumerable.Range(1, 1_000).Count(i => i * 100 % 7 == 3), failed.Entries.Count);
        var first = new HistoryId(1, Begin.ToUnixTimeMilliseconds(), 1);
        Assert.Equal("f1", (await history.FindAsync(first))?.Function.Function);
    }

    [Fact]
    public async Task Setting_the_clock_back_hides_no_entries()
    {
        using var store = Open();
        var number = 0;
        foreach (var hour in (double[])[1, 3, 2, 2.5, 0.5, 4])
        {
            Time.AdjustTime(Begin.AddHours(hour));
            for (var i = 0; i < 10; i++)
            {
                store.Append([Record(++number)]);
                Time.Advance(TimeSpan.FromSeconds(10));
            }
        }

        var queue = new HistoryQueue(
            store,
            TaskScheduler.Default,
            new HistoryMetrics(new OwnMeters(), store)
        );
        var history = new InvocationHistory(store, queue);
        var seen = new List<HistoryEntry>();
        var after = HistoryCursor.Newest;
        for (var isLast = false; !isLast; )
        {
            var page = await history.ListAsync(new() { Limit = 7, After = after });
            seen.AddRange(page.Entries);
            (after, isLast) = (HistoryCursor.Of(page.Entries[^1]), page.IsLast);
        }

        Assert.Equal(number, seen.Select(entry => entry.Id).Distinct().Count());
        Assert.Equal(seen.OrderByDescending(entry => entry.EndedMicros), seen);
        foreach (var entry in seen)
        {
            Assert.NotNull(await history.FindAsync(entry.Id));
        }

        var since = Begin.AddHours(2).ToUnixTimeMilliseconds() * 1_000;
        var late = await history.ListAsync(new() { SinceMicros = since });
        Assert.Equal(40, late.Entries.Count);
    }

    private sealed class OwnMeters : IMeterFactory
    {
        public Meter Create(MeterOptions options) => new(options);

        public void Dispose()
        {
            // The meters have no listeners.
        }
    }
}
