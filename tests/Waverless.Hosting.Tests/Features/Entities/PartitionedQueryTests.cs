using Waverless.Apps;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Hosting.Entities;

/// <summary>Queries of partitioned entities, compared with LINQ.</summary>
public sealed class PartitionedQueryTests
{
    [FullRunTheory]
    [InlineData(1, 2_500, CommitMode.Atomic)]
    [InlineData(2, 60, CommitMode.Immediate)]
    public async Task Queries_in_host_code_and_functions_match_linq(
        int seed,
        int count,
        CommitMode commit
    )
    {
        await using var desk = await Desk.StartAsync(commit);
        var tickets = Desk.Tickets(seed, count);
        tickets.Add(new Ticket(desk.NeighborOf("a"), 1, 1));
        await desk.Store.SaveManyAsync(tickets);
        for (var at = 0; at < 20; at++)
        {
            var (changed, deleted) = (tickets[at] = tickets[at] with { Rank = at }, tickets[30]);
            await desk.RunAsync(changed.Tenant, async context => await context.SaveAsync(changed));
            await desk.Store.DeleteAsync(Ticket.KeyOf(deleted.Tenant, deleted.Id));
            tickets.RemoveAt(30);
        }

        await CompareAsync(desk, tickets);
    }

    [Fact]
    public async Task A_type_that_gets_a_partition_key_has_the_same_results_at_each_stage()
    {
        await using var desk = await Desk.StartAsync();
        var (target, engine) = (desk.App.Partitions, desk.Node.Node.Engine);
        desk.App.Partitions = new KeyPartitioner(1, []) { App = "desk", Epoch = 0 };
        var tickets = Desk.Tickets(3, 150);
        await desk.Store.SaveManyAsync(
            tickets.Select(one => new PlainTicket(one.Tenant, one.Id, one.Rank))
        );
        await desk.Store.SaveAsync(tickets[0]);
        await CompareAsync(desk, tickets);
        var query = desk.Store.Query<Ticket>().AcrossPartitions().OrderBy(Ticket.By.Rank);
        var first = await query.PageAfterAsync(null, 10);

        // The source keeps its copies, as it does until repartitioning has ended.
        var stored = await desk.Store.ScanAsync(KvRange.Prefix(""));
        for (var number = 1; number < target.Count; number++)
        {
            var commit = new Commit();
            foreach (
                var entry in stored.Entries.Where(one =>
                    DerivedKeys.IsPerPartition(one.Key.Span)
                    || target.PartitionOf(one.Key.Span) == number
                )
            )
            {
                commit.Put(entry.Key.Span, entry.Value.Span);
            }

            Assert.True(
                (await engine.CommitAsync(new("desk", number), commit, default)).IsCommitted
            );
        }

        await CompareAsync(desk, tickets);
        desk.App.Partitions = target;
        Assert.Equal(
            (await query.PageAsync(2, 10)).Items,
            (await query.PageAfterAsync(first.Next, 10)).Items
        );
        await desk.Store.SaveAsync(tickets[0] = tickets[0] with { Rank = 99 });
        await CompareAsync(desk, tickets);
        await desk.Store.BuildIndexesAsync<Ticket>();
        await CompareAsync(desk, tickets);
    }

    [Fact]
    public async Task Entities_that_the_layout_spreads_by_another_part_are_found()
    {
        await using var desk = await Desk.StartAsync();
        desk.App.Partitions = new KeyPartitioner(
            8,
            [new(KeyPattern.Parse("ticket_{}_{}"), 1), new(KeyPattern.Parse("plan_{}"), 0)]
        )
        {
            App = "desk",
            Epoch = 0,
        };
        var tickets = Desk.Tickets(4, 80);
        var plans = Enumerable.Range(0, 30).Select(id => new Plan(id, -id)).ToList();
        await desk.Store.SaveManyAsync(
            tickets.Select(one => new PlainTicket(one.Tenant, one.Id, one.Rank))
        );
        await desk.Store.SaveManyAsync(plans);

        await CompareAsync(desk, tickets);
        await CompareAsync(desk.Store.Query<Plan>().OrderByDescending(Plan.By.Price), plans);
        Assert.Equal(
            CommitRejection.CrossPartition,
            (await desk.Store.TrySaveAsync(new Ticket("a", -1, 0, "x"))).Rejection
        );
    }

    [Fact]
    public async Task A_migration_to_a_partitioned_type_converts_each_partition()
    {
        await using var desk = await Desk.StartAsync();
        var tickets = Desk.Tickets(5, 100);
        await desk.Store.SaveManyAsync(
            tickets.Select(one => new PlainTicket(one.Tenant, one.Id, one.Rank))
        );
        var expected = Sorted(tickets)
            .Select(one => new NextTicket(one.Tenant, one.Id, -one.Rank))
            .OrderBy(one => one.Score);
        var query = desk.Store.Query<NextTicket>().AcrossPartitions().OrderBy(NextTicket.By.Score);

        await CompareAsync(query, expected);
        await desk.Store.BuildIndexesAsync<NextTicket>();

        await CompareAsync(query, expected);
        Assert.All(
            (await desk.Store.ScanAsync(KvRange.Prefix("ticket_"))).Entries,
            one => Assert.True(one.Value.Span.StartsWith("{\"~version\":2"u8))
        );
        Assert.Empty(
            (await desk.Store.ScanAsync(KvRange.Prefix("~index/ticket_*_*/Rank/"))).Entries
        );
        Assert.Empty(await desk.CheckAsync());
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task A_query_conflicts_only_with_writes_of_its_own_key(bool isOwn, int expected)
    {
        await using var desk = await Desk.StartAsync();
        var (other, runs) = (desk.NeighborOf("a"), 0);
        await desk.Store.SaveAsync(new Ticket("a", 1, 1));

        await desk.RunAsync(
            "a",
            async context =>
            {
                var query = context.Query<Ticket>();
                var before = await query.CountAsync();
                await context.SaveAsync(new Ticket("a", 2, 2));
                Assert.Equal(before + 1, await query.OrderBy(Ticket.By.Rank).CountAsync());
                Assert.Equal(before, await query.AcrossPartitions().CountAsync());
                Assert.Equal(0, await query.Where(Ticket.By.Tenant == other).CountAsync());
                if (++runs == 1)
                {
                    await desk
                        .Store.OutsideTransaction()
                        .SaveAsync(new Ticket(isOwn ? "a" : other, 3, 3));
                }
            }
        );

        Assert.Equal(expected, runs);
    }

    [Fact]
    public async Task Other_key_shapes_and_types_outside_the_layout_are_found()
    {
        await using var desk = await Desk.StartAsync();
        var store = desk.Store;
        await store.SaveManyAsync([
            new Note(1, -70),
            new(2, -70),
            new(3, long.Parse(desk.NeighborOf("-70"), null)),
        ]);
        await store.SaveManyAsync([new Account("a"), new("ab")]);
        await store.SaveAsync(new Plan(1, 5));

        await CompareAsync(store.Query<Account>().Where(Account.By.Id == "a"), [new("a")]);
        await CompareAsync(store.Query<Account>().AcrossPartitions(), [new("a"), new("ab")]);
        await desk.RunAsync(
            "-70",
            async context =>
            {
                await CompareAsync(context.Query<Note>(), [new(1, -70), new(2, -70)]);
                await CompareAsync(context.Query<Plan>().Where(Plan.By.Price == 5), [new(1, 5)]);
            }
        );
        Assert.Empty(await desk.CheckAsync());
    }

    [Fact]
    public async Task A_query_without_a_valid_key_is_refused_with_the_fix()
    {
        await using var desk = await Desk.StartAsync();

        await RefusedAsync(
            desk.Store.Query<Ticket>(),
            "Where(Ticket.By.Tenant == ...) or AcrossPartitions()"
        );
        await RefusedAsync(desk.Store.Query<PlainTicket>(), "Set PartitionBy");
        await desk.RunAsync(
            null,
            context => RefusedAsync(context.Query<Ticket>(), "AcrossPartitions()")
        );
        await desk.RunAsync("007", context => RefusedAsync(context.Query<Note>(), "of type Int64"));

        static async Task RefusedAsync<T>(EntityQuery<T> query, string fix)
            where T : class, IEntity<T> =>
            Assert.Contains(
                fix,
                (
                    await Assert.ThrowsAsync<InvalidOperationException>(async () =>
                        await query.CountAsync()
                    )
                ).Message,
                StringComparison.Ordinal
            );
    }

    private static List<Ticket> Sorted(IEnumerable<Ticket> tickets) =>
        [.. tickets.OrderBy(Desk.KeyOf, StringComparer.Ordinal)];

    private static async Task CompareAsync(Desk desk, List<Ticket> tickets)
    {
        await CompareShapesAsync(desk.Store.Query<Ticket>().AcrossPartitions(), Sorted(tickets));
        await desk.RunAsync(
            "a",
            context =>
                CompareShapesAsync(context.Query<Ticket>().AcrossPartitions(), Sorted(tickets))
        );
        foreach (var tenant in (string[])["a", "a b!/=", new('é', 90), new('é', 91), "none"])
        {
            var own = Sorted(tickets.Where(one => one.Tenant == tenant));
            await CompareShapesAsync(
                desk.Store.Query<Ticket>().Where(Ticket.By.Tenant == tenant),
                own
            );
            await desk.RunAsync(
                tenant,
                context => CompareShapesAsync(context.Query<Ticket>(), own)
            );
        }

        Assert.Empty(await desk.CheckAsync());
    }

    private static async Task CompareShapesAsync(EntityQuery<Ticket> query, List<Ticket> tickets)
    {
        await CompareAsync(query, tickets);
        await CompareAsync(query.Where(Ticket.By.Rank == 3), tickets.Where(one => one.Rank == 3));
        await CompareAsync(query.OrderBy(Ticket.By.Rank), tickets.OrderBy(one => one.Rank));
        await CompareAsync(
            query.Where(Ticket.By.Rank > -5).OrderByDescending(Ticket.By.Rank),
            tickets.Where(one => one.Rank > -5).OrderBy(one => one.Rank).Reverse()
        );
    }

    private static async Task CompareAsync<T>(EntityQuery<T> query, IEnumerable<T> oracle)
        where T : class, IEntity<T>
    {
        var expected = oracle.ToList();
        var size = (expected.Count / 4) + 1;
        Assert.Equal(expected, await query.AllAsync().ToListAsync());
        Assert.Equal(expected.Count, await query.CountAsync());
        Assert.Equal(expected.FirstOrDefault(), await query.FirstOrDefaultAsync());
        var page = await query.PageAsync(3, size);
        Assert.Equal(expected.Skip(2 * size).Take(size), page.Items);
        Assert.Equal(expected.Count > 3 * size, page.HasMore);
        var paged = new List<T>();
        for (var cursor = ""; cursor is not null; )
        {
            (var items, cursor) = await query.PageAfterAsync(cursor, size);
            paged.AddRange(items);
        }

        Assert.Equal(expected, paged);
    }
}
