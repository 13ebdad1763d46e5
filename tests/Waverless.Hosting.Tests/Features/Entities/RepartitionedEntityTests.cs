using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Entities.Storing;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Timers;

namespace Waverless.Hosting.Entities;

/// <summary>An entity type gets a partition key, and loses it again.</summary>
public sealed class RepartitionedEntityTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [DeepRunFact]
    public async Task Queries_match_linq_during_and_after_each_change()
    {
        var tickets = Desk.Tickets(seed: 5, count: 1_200);
        await using (var plain = await StartAsync<PlainTicket>(1))
        {
            await plain
                .Store("desk")
                .SaveManyAsync(
                    tickets.Select(one => new PlainTicket(one.Tenant, one.Id, one.Rank))
                );
        }

        var next = 0;
        foreach (var partitions in (int[])[16, 5])
        {
            await using var node = await StartAsync<Ticket>(partitions);
            var store = node.Store("desk");
            for (var isMoving = true; isMoving; next = (next + 1) % tickets.Count)
            {
                isMoving = node.Node.Layouts.Changes.Any();
                await store.SaveAsync(
                    tickets[next] = tickets[next] with { Rank = next, Code = $"{next}" }
                );
                var all = await store
                    .Query<Ticket>()
                    .AcrossPartitions()
                    .OrderBy(Ticket.By.Rank)
                    .AllAsync()
                    .ToListAsync();
                var ofOne = await store
                    .Query<Ticket>()
                    .Where(Ticket.By.Tenant == "a")
                    .Where(Ticket.By.Rank > 3)
                    .AllAsync()
                    .ToListAsync();
                Assert.Equal(
                    tickets.OrderBy(one => one.Rank).ThenBy(Desk.KeyOf, StringComparer.Ordinal),
                    all
                );
                Assert.Equal(
                    tickets.Where(one => one is { Tenant: "a", Rank: > 3 }),
                    ofOne.OrderBy(one => one.Id)
                );
            }

            await SettledAsync(node, partitions);
        }

        await using (
            var without = await TestNode.StartAsync(
                _ => { },
                TestNode.Settings(("DataFolder", _folder["data"]))
            )
        )
        {
            var refused = await Assert.ThrowsAsync<StorageException>(async () =>
                await without.Store("desk").GetTextAsync(Desk.KeyOf(tickets[0]))
            );
            Assert.Contains(
                "is not deployed on this host",
                refused.Message,
                StringComparison.Ordinal
            );
        }

        await using var back = await StartAsync<PlainTicket>(1);
        await SettledAsync(back, 1);
        var found = await back.Store("desk")
            .Query<PlainTicket>()
            .OrderBy(PlainTicket.By.Rank)
            .AllAsync()
            .ToListAsync();
        Assert.Equal(tickets.Select(one => one.Rank).Order(), found.Select(one => one.Rank));
    }

    [Fact]
    [ExpectsLog(LogId.TimersWithoutKey)]
    public async Task A_timer_that_gets_no_key_stays_and_is_reported()
    {
        await using (var plain = await StartAsync<PlainTicket>(1))
        {
            await plain
                .Node.Timers("desk")
                .SetAsync(
                    new NamedTimer("remind-7", "run", FunctionTimer.Every(TimeSpan.FromDays(1)))
                );
        }

        await using var node = await StartAsync<Ticket>(4);
        await SettledAsync(node, 4);

        Assert.Single(await node.Node.Timers("desk").ListAsync());
        Assert.Contains(
            node.Log.Of(LogLevel.Warning),
            line => line.Contains("such as 'remind-7'", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("A;=A 0=enum 0.X=0", "A;=A 0=enum 0.Y=1", "A;=A 0=enum 0.X=0 0.Y=1")]
    [InlineData("A;#2;=A 0=text", "A;#2;=A 0=number", "#2")]
    [InlineData("A;=A 0=text", "A", "")]
    [InlineData("A;B", "A;?B", "A")]
    public void An_index_stays_complete_only_if_all_partitions_have_it_in_one_encoding(
        string one,
        string other,
        string expected
    ) =>
        Assert.Equal(
            expected,
            string.Join(
                ';',
                IndexState.CommonTo([new(null, one.Split(';')), new(null, other.Split(';'))])
            )
        );

    private static async Task SettledAsync(TestNode node, int partitions)
    {
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());
        Assert.Equal(partitions, node.Node.Catalog.Current.Apps["desk"].Partitions.Count);
        Assert.Empty(
            (await node.Services.GetRequiredService<IStoreMaintenance>().VerifyAsync()).Defects
        );
    }

    private Task<TestNode> StartAsync<T>(int partitions)
        where T : class, IEntity<T> =>
        TestNode.StartAsync(
            waverless =>
                waverless
                    .AddFunction("desk/run", () => "", f => f.Writes<T>())
                    .ConfigureApp("desk", app => app.Partitions(partitions)),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
}
