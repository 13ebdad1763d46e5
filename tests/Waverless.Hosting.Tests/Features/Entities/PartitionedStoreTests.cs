using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Entities.Maintenance;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Hosting.Entities;

/// <summary>Writes, maintenance and scans in an app with partition keys.</summary>
public sealed class PartitionedStoreTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entity_parameters_and_registered_types_add_their_rule(bool isParameter)
    {
        await using var desk = await Desk.StartAsync(add: waverless =>
            _ = isParameter
                ? waverless.AddFunction(
                    "desk/opened",
                    (Account account) => { },
                    f => f.OnSet("account_{}")
                )
                : waverless.BuildIndexes<Account>("desk")
        );

        Assert.Equal("a"u8, desk.App.Declared.ValueIn("account_a"u8));
    }

    [Fact]
    public async Task Values_are_unique_for_each_partition_key()
    {
        await using var desk = await Desk.StartAsync();
        string[] tenants = ["a", desk.NeighborOf("a"), "b"];

        var results = await Task.WhenAll(
            Enumerable
                .Range(0, 30)
                .Select(id =>
                    Task.Run(async () =>
                        await desk.Store.TrySaveAsync(new Ticket(tenants[id % 3], id, 0, "x"))
                    )
                )
        );
        var failure = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await desk.Store.SaveManyAsync([
                new Ticket("a", 50, 0),
                new(tenants[1], 51, 0),
                new("b", 52, 0, "x"),
                new("a", 53, 0, "x"),
            ])
        );

        Assert.Equal(3, results.Count(result => result.IsCommitted));
        Assert.Contains("ticket_b_52", failure.Message, StringComparison.Ordinal);
        Assert.Equal(5, await desk.Store.Query<Ticket>().AcrossPartitions().CountAsync());
    }

    [Fact]
    public async Task Edits_erasure_and_the_integrity_check_reach_each_partition()
    {
        await using var desk = await Desk.StartAsync();
        var store = (AppKvStore)desk.Node.Node.Store("desk");
        ValueTask<CommitResult> EditAsync(string key, string text) =>
            new KeyEdit(store, key, default).SetAsync(
                Encoding.UTF8.GetBytes(text),
                null,
                batch => batch.Set(key, Encoding.UTF8.GetBytes(text))
            );
        Assert.NotEqual(0, await store.GetPartitionAsync("ticket_a_1"));

        Assert.Equal(CommitRejection.Malformed, (await EditAsync("ticket_a_1", "{")).Rejection);
        await EditAsync("ticket_a_1", """{"tenant":"a","id":1,"rank":7}""");
        await store.SaveAsync(new Ticket("a", 2, 7));
        Assert.Equal(
            2,
            await store.Query<Ticket>().AcrossPartitions().Where(Ticket.By.Rank == 7).CountAsync()
        );
        Assert.True((await store.EraseAsync(Ticket.KeyOf("a", 2))).IsCommitted);
        Assert.Empty(await desk.CheckAsync());

        // Only the engine accepts a write that leaves an index wrong.
        var damage = new Commit();
        damage.Put("ticket_a_1"u8, """{"tenant":"a","id":1,"rank":8}"""u8);
        var partition = new PartitionId("desk", await store.GetPartitionAsync("ticket_a_1"));
        await desk.Node.Node.Engine.CommitAsync(partition, damage, default);
        Assert.NotEmpty(await desk.CheckAsync());
        Assert.True((await EditAsync("~index/ticket_*_*/.ready", "")).IsCommitted);
        await store.BuildIndexesAsync<Ticket>();
        Assert.Empty(await desk.CheckAsync());
    }

    [Fact]
    public async Task Scans_and_bulk_changes_cover_all_partitions()
    {
        await using var desk = await Desk.StartAsync();
        var store = desk.Store;
        List<string> keys = [.. Desk.Tickets(6, 400).Select(Desk.KeyOf), "ticket_a_1_note", "z"];
        await store.CommitManyAsync(keys, (batch, key) => batch.Set(key, "v"u8));
        keys.Sort(StringComparer.Ordinal);

        foreach (
            var (at, prefix) in (
                (string[])["", "ticket_", "ticket_a", "ticket_a_", "ticket_a_1", "z"]
            ).Index()
        )
        {
            var scan = new KvScan
            {
                Range = KvRange.Prefix(prefix, 37) with { Reverse = at % 2 == 1 },
            };
            var found = new List<string>();
            do
            {
                var page = await store.ScanAsync(scan);
                found.AddRange(page.Entries.Select(one => $"{one.Key}"));
                scan = scan with { Continuation = page.Continuation };
            } while (scan.Continuation is not null);

            var expected = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal));
            Assert.Equal(scan.Range.Reverse ? expected.Reverse() : expected, found);
        }

        var (all, counted) = (KvRange.Prefix(""), 0);
        for (var number = 0; number < await store.GetPartitionCountAsync(); number++)
        {
            counted += (await store.ScanAsync(new KvScan { Range = all, Partition = number }))
                .Entries
                .Count;
        }

        Assert.Equal(keys.Count, counted);
        Assert.Equal(keys.Count, (await store.ScanAsync(all, partition: 0)).Entries.Count);
        await Assert.ThrowsAsync<ArgumentException>(async () => await store.ScanAsync(all, 1));
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await store.DeleteRangeAsync(all, 1)
        );
        Assert.Equal(250, await store.DeleteRangeAsync(all with { Limit = 250 }));
        Assert.Equal(
            keys.Skip(250),
            (await store.ScanAsync(all)).Entries.Select(one => $"{one.Key}")
        );
        await store.SaveAsync(new Note(1, 1));
        await store.DeleteRangeAsync(all);
        Assert.Empty((await store.ScanAsync(all)).Entries);
        Assert.Empty(
            (
                await store.ScanAsync(
                    new KvScan
                    {
                        Range = all,
                        Partition = await store.GetPartitionAsync(Note.KeyOf(1, 1).Key),
                    }
                )
            ).Entries
        );
    }

    [Fact]
    public async Task Functions_of_any_app_scan_the_partition_key_that_the_prefix_fixes()
    {
        var shared = KvRange.Prefix("@desk/ticket_c_") with { Reverse = true };
        await using var desk = await Desk.StartAsync(add: waverless =>
            waverless
                .Share("desk", "ticket_{}_{}", "other", KeyOperations.Get)
                .AddFunction(
                    "other/last",
                    async (FunctionContext context) =>
                        $"{(await context.ScanAsync(shared)).Entries[0].Key}",
                    f => f.Reads("@desk/ticket_{}_{}")
                )
        );
        await desk.Store.SaveManyAsync([new Ticket("a", 1, 0), new("b", 1, 0), new("c", 1, 0)]);

        await desk.RunAsync(
            "a",
            async context =>
            {
                await context.SaveAsync(new Ticket("a", 2, 0));
                await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
                    await context.ScanAsync("~index/ticket_*_*/").CountAsync()
                );
                Assert.Equal(2, await context.ScanAsync("ticket_a_").CountAsync());
                Assert.Equal(1, await context.ScanAsync("ticket_b_").CountAsync());
                await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
                    await context.Query<Account>().AcrossPartitions().CountAsync()
                );
            }
        );
        Assert.Equal("@desk/ticket_c_1", await desk.Node.CallAsync("other/last"));
    }

    [Fact]
    public async Task A_watch_must_name_its_partition()
    {
        await using var desk = await Desk.StartAsync();
        await desk.Store.SetTextAsync("ticket_a_1", "");
        var number = await desk.Store.GetPartitionAsync("ticket_a_1");

        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await desk.Store.WatchAsync(default).FirstAsync()
        );
        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await desk.Store.GetRevisionAsync()
        );
        Assert.Equal(
            "ticket_a_1",
            $"{(await desk.Store.WatchPartitionAsync(number).FirstAsync()).Key}"
        );
        Assert.NotEqual(default, await desk.Store.GetPartitionRevisionAsync(number));
    }

    [Theory]
    [InlineData("~index/t_*_*/Rank/=3517!t_a_1", "a", false)]
    [InlineData("~index/t_*_*/A+B.2/-!=t_b_1/.unique/!t_a_1", "a", false)]
    [InlineData("~index/u_*/Name/=t_a_1!u_1", "", false)]
    [InlineData("~index/t_*_*/.ready", "", true)]
    [InlineData("~index/t_*_*/.build", "", true)]
    [InlineData("~index/t_*_*/.unique/17", "", true)]
    [InlineData("~index/t_*/=", "", false)]
    public void An_index_entry_has_the_partition_key_of_its_entity(
        string key,
        string value,
        bool isRecord
    )
    {
        var layout = new KeyPartitioner(8, [new(KeyPattern.Parse("t_{}_{}"), 0)]);

        Assert.Equal(value, Encoding.UTF8.GetString(layout.ValueIn(Encoding.UTF8.GetBytes(key))));
        Assert.Equal(isRecord, DerivedKeys.IsPerPartition(Encoding.UTF8.GetBytes(key)));
    }

    [Fact]
    public void The_partitions_of_a_prefix_contain_all_its_keys()
    {
        var random = new Random(7);
        var layout = new KeyPartitioner(
            64,
            [
                new(KeyPattern.Parse("a{}b_{}"), 0),
                new(KeyPattern.Parse("b{}_{}_{*}"), 1),
                new(KeyPattern.Parse("_{}"), 0),
            ]
        );
        for (var round = 0; round < 20_000; round++)
        {
            var key = random.GetItems("ab_"u8, random.Next(1, 9));
            var range = KvRange.Prefix(new KvKey(key.AsMemory(0, random.Next(key.Length + 1))));
            Assert.Contains(
                layout.PartitionOf(key),
                layout.PartitionsOf(range.From.Span, range.To.Span)
            );
        }

        Assert.Equal([0, layout.PartitionOfValue("x")], layout.PartitionsOf("axb_"u8, "axb`"u8));
    }

    [Theory]
    [InlineData(10, 400)]
    [InlineData(MergedScan.BufferBytesMax / 64, 6_400)]
    public async Task A_merge_limits_its_buffers_and_its_parallel_reads(
        int valueBytes,
        int readsMax
    )
    {
        var (value, gate, reads) = (new byte[valueBytes], new TaskCompletionSource(), 0);
        var keys = Enumerable.Range(0, 6_400).Select(number => (KvKey)$"{number:D4}").ToList();
        Func<KvRange, ValueTask<KvPage>> Scan(int partition) =>
            async range =>
            {
                Interlocked.Increment(ref reads);
                await gate.Task;
                var rest = Enumerable
                    .Range(0, 100)
                    .Select(at => keys[(64 * at) + partition])
                    .SkipWhile(key => KeyOrder.Instance.Compare(key, range.From) < 0)
                    .ToList();
                return new(
                    [.. rest.Take(range.Limit).Select(key => new KvEntry(key, value, 1))],
                    rest.Count > range.Limit ? rest[range.Limit] : default(KvKey?)
                );
            };

        var reading = new MergedScan(
            KvRange.Prefix(""),
            [.. Enumerable.Range(0, 64).Select(Scan)]
        ).ReadAsync(4_000, int.MaxValue);
        Assert.Equal(Concurrency.Concurrently.OperationsMax, reads);
        gate.SetResult();

        Assert.Equal(keys.Take(4_000), (await reading).Entries.Select(entry => entry.Key));
        Assert.InRange(reads, 4_000L * valueBytes / (MergedScan.BufferBytesMax / 64), readsMax);
    }

    [Fact]
    public async Task A_migration_and_a_query_continue_when_the_layout_changes()
    {
        await using var desk = await Desk.StartAsync();
        var target = desk.App.Partitions;
        await desk.Store.SaveManyAsync(
            Enumerable.Range(0, 1_100).Select(id => new PlainTicket("a", id, -id))
        );
        desk.App.Partitions = new KeyPartitioner(1, []) { App = "desk", Epoch = 0 };
        var converted = 0L;

        await EntityKind<NextTicket>.Instance.BuildAsync(
            desk.Store,
            isMigration: true,
            (_, count) => (desk.App.Partitions, converted) = (target, count),
            default
        );
        var ids = new List<int>();
        await foreach (
            var ticket in desk
                .Store.Query<NextTicket>()
                .Where(NextTicket.By.Tenant == "a")
                .OrderBy(NextTicket.By.Score)
                .AllAsync()
        )
        {
            desk.App.Partitions = new KeyPartitioner(target.Count, target.Rules)
            {
                App = "desk",
                Epoch = 0,
            };
            ids.Add(ticket.Id);
        }

        Assert.Equal(1_100, converted);
        Assert.Equal(Enumerable.Range(0, 1_100), ids);
    }
}
