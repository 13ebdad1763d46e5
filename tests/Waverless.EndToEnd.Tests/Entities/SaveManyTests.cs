using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>Saving many entities has the effect of single saves.</summary>
public sealed class SaveManyTests
{
    [Fact]
    public async Task A_function_can_import_more_entities_than_its_read_limit()
    {
        var saved = Channel.CreateUnbounded<long>();
        await using var host = await OperatedHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/import",
                async ([FromKeyedServices("shop")] IKvStore store) =>
                {
                    var seats = AsyncEnumerable
                        .Range(0, 1_100)
                        .Select(id => new Seat(id, "a", $"{id}"));
                    saved.Writer.TryWrite(await store.OutsideTransaction().ImportAsync(seats));
                },
                f => f.OnSet("import").Timeout(TimeSpan.FromMinutes(10))
            )
        );
        var before = await host.Store.SetTextAsync("import", "");

        Assert.Equal(1_100, await saved.Reader.ReadAsync());

        Assert.InRange(
            (await host.Store.GetRevisionAsync()).Number - before.Revision.Number,
            5UL,
            20UL
        );
        Assert.Equal(1_100, await host.Store.Query<Seat>().Where(Seat.By.Row == "a").CountAsync());
        Assert.Empty(await host.CheckAsync());
    }

    [Fact]
    public async Task Unique_checks_include_earlier_entities_of_the_same_call()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SaveAsync(new Seat(1, "a", "ann"));
        Seat[] saved =
        [
            new(1, "b", null),
            new(2, "a", "ann"),
            new(2, "c", "ann"),
            new(3, "d", "bob"),
        ];

        var failure = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await host.Store.SaveManyAsync([.. saved, new(4, "e", "bob"), new(5, "f", null)])
        );

        Assert.Contains("Seat 'seat_4'", failure.Message);
        Assert.Contains("same Owner", failure.Message);
        Assert.Equal(
            [saved[0], saved[2], saved[3]],
            await host.Store.Query<Seat>().OrderBy(Seat.By.Row).AllAsync().ToListAsync()
        );
        Assert.Empty(await host.CheckAsync());
    }

    [Fact]
    public async Task An_oversized_entity_throws_an_error_that_names_its_key()
    {
        await using var host = await OperatedHost.StartAsync();

        var failure = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await host.Store.SaveManyAsync([
                new Seat(1, "a", null),
                new Seat(2, new string('a', 1024 * 1024), null),
            ])
        );

        Assert.Contains("'seat_2'", failure.Message);
        Assert.Equal(["seat_1"], await host.KeysAsync("seat_"));
    }

    [Fact]
    public async Task The_lifetime_applies_to_entities_and_index_entries()
    {
        await using var host = await OperatedHost.StartAsync();

        await host.Store.SaveManyAsync([new Hall("a", 1)], TimeSpan.FromDays(1));

        var entity = await host.Store.GetAsync("hall-a");
        var entry = await host.Store.GetAsync("~index/hall-*/Size/=3511!hall-a");
        Assert.NotEqual(0, entity!.Value.DeadlineMs);
        Assert.Equal(entity.Value.DeadlineMs, entry!.Value.DeadlineMs);
    }

    [Fact]
    public async Task A_watch_from_the_revision_before_a_read_returns_the_later_changes()
    {
        await using var host = await OperatedHost.StartAsync();
        var store = host.Store;
        var empty = await store.GetRevisionAsync();
        var first = await store.SetTextAsync("a", "");

        var revision = await store.GetRevisionAsync();
        await store.SetTextAsync("b", "");

        Assert.Equal(first.Revision, revision);
        Assert.Equal("a", $"{(await store.WatchAsync(empty).FirstAsync()).Key}");
        Assert.Equal("b", $"{(await store.WatchAsync(revision).FirstAsync()).Key}");
    }
}
