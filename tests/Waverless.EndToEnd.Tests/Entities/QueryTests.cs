using System.Text.Json;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>A query returns each entity of its type once, and erased entities leave no trace.</summary>
public sealed class QueryTests : IAsyncLifetime
{
    private GuideHost _host = null!;

    private IKvStore Store => _host.Store("shop");

    public async ValueTask InitializeAsync() => _host = await GuideHost.StartAsync();

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_loop_that_changes_the_sort_key_visits_each_entity_once(int direction)
    {
        const int Count = 1_100;
        for (var number = 0; number < Count; number++)
        {
            await Store.SaveAsync(new Item("a", number, "g!", number));
        }

        var group = Store.Query<Item>().Where(Item.By.Group == "g!");
        var query =
            direction > 0 ? group.OrderBy(Item.By.Price) : group.OrderByDescending(Item.By.Price);
        var seen = new List<int>();
        await foreach (var item in query.AllAsync().Take(2 * Count))
        {
            seen.Add(item.Number);
            await Store.SaveAsync(item with { Price = item.Price + direction * Count });
        }

        Assert.Equal(Enumerable.Range(0, Count), seen.Order());
    }

    [Fact]
    public async Task A_query_skips_other_values_whose_keys_match_the_pattern()
    {
        Team[] teams = [new("a b"), new("member-x"), new("red")];
        await Store.SaveAsync(new TeamMember(7, "red"));
        await Store.SetTextAsync("team-count", "3");
        foreach (var team in teams)
        {
            await Store.SaveAsync(team);
        }

        Assert.Equal(teams, await Store.Query<Team>().AllAsync().ToListAsync());
        Assert.Equal(1, await Store.Query<TeamMember>().CountAsync());
    }

    [Fact]
    public async Task A_damaged_entity_fails_the_query()
    {
        await Store.SetTextAsync("item_a_1", "{");

        await Assert.ThrowsAsync<JsonException>(async () =>
            await Store.Query<Item>().FirstOrDefaultAsync()
        );
    }

    [Fact]
    public async Task Erasing_clears_removed_indexes_and_index_keys_in_the_change_log()
    {
        var first = await Store.SetTextAsync("begin", "");
        await Store.SaveAsync(new Item("a", 1, "secret", 1));
        await Store.SaveAsync(new Item("a", 2, "public", 1));

        Assert.True((await Store.EraseAsync(OldItem.KeyOf("a", 1))).IsCommitted);

        await Store.SetTextAsync("end", "");
        var stored = (await Store.ScanAsync(KvRange.Prefix("~index/"))).Entries.Select(one =>
            $"{one.Key}"
        );
        var logged = await Store
            .WatchAsync(first.Revision)
            .Select(change => $"{change.Key}")
            .TakeWhile(key => key != "end")
            .ToListAsync();
        foreach (var keys in new[] { stored, logged })
        {
            Assert.DoesNotContain(keys, key => key.EndsWith("!item_a_1", StringComparison.Ordinal));
            Assert.Equal(3, keys.Count(key => key.EndsWith("!item_a_2", StringComparison.Ordinal)));
        }
    }
}

[Entity("team-{Name}")]
internal sealed partial record Team(string Name);

[Entity("team-member-{Id}")]
internal sealed partial record TeamMember(int Id, string Name);
