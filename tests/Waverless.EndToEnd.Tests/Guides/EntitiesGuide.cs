using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Guides;

/// <summary>The code of docs/guides/entities.md.</summary>
public sealed class EntitiesGuide
{
    private static readonly DateTimeOffset Monday = new(2026, 12, 21, 9, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(null)]
    [InlineData("2")]
    public async Task Optional_filters_need_no_index_for_their_combination(string? room)
    {
        await using var host = await GuideHost.StartAsync(_ => { });
        var store = host.Store("hotel");
        var booking = new Booking(Guid.NewGuid(), "2", DateTimeOffset.UnixEpoch, "Ann");
        DateTimeOffset? since = room is null ? booking.Start : null;

        var added = await store.TryAddAsync(booking);
        var answer = added.IsCommitted ? "booked" : "not booked";
        var query = store.Query<Booking>().Where(one => one.Guest.Contains('A'));
        query = room is null ? query : query.Where(Booking.By.Room == room);
        query = since is null ? query : query.Where(Booking.By.Start >= since.Value);
        var found = await query.OrderBy(Booking.By.Room).PageAsync(1, 20);

        Assert.Equal(("booked", booking), (answer, Assert.Single(found.Items)));
    }

    [Fact]
    public async Task Entities_are_saved_and_queried()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("hotel");
        var monday = Monday;
        var booking = new Booking(Guid.NewGuid(), "2", monday, "Ann");

        await store.SaveAsync(booking);
        var same = await store.GetAsync(Booking.KeyOf(booking.Id));

        var page = await store
            .Query<Booking>()
            .Where(Booking.By.Room == "2")
            .OrderBy(Booking.By.Start)
            .PageAsync(number: 1, size: 20);

        Assert.Equal(booking, same);
        Assert.Equal([booking], page.Items);
        Assert.False(page.HasMore);

        var later = store.Query<Booking>().Where(Booking.By.Start >= monday);
        var count = await later.CountAsync();
        var first = await later.FirstOrDefaultAsync();
        var week = await later.Where(Booking.By.Start < monday.AddDays(7)).AllAsync().ToListAsync();

        Assert.Equal(first, Assert.Single(week));

        Assert.Equal(1, count);
        await store.UpdateAsync(Booking.KeyOf(booking.Id), old => old with { Room = "3" });
        Assert.Null(
            await store.Query<Booking>().Where(Booking.By.Room == "2").FirstOrDefaultAsync()
        );
        await store.DeleteAsync(Booking.KeyOf(booking.Id));
        Assert.Equal(0, await later.CountAsync());
    }

    [Fact]
    public async Task Text_is_searched_and_paged_with_a_cursor()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("hotel");
        await store.SaveAsync(new Member(1, "Ann@example.com"));
        var cursor = default(string);

        var matches = store.Query<Member>().Where(Member.By.Email.StartsWith("ann"));
        var slice = await matches.PageAfterAsync(cursor, size: 20);

        Assert.Equal((1, null), (slice.Items.Count, slice.Next));
    }

    [Fact]
    public async Task Stored_entities_are_migrated()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
        {
            waverless.AddMigration<Guest>("hotel");
        });
        var store = host.Store("hotel");
        var id = Guid.NewGuid();
        await store.SaveAsync(new GuestV1(id, "Ann Smith"));
        Assert.Equal(new Guest(id, "Ann", "Smith"), await store.GetAsync(Guest.KeyOf(id)));
    }

    [Fact]
    public async Task Functions_use_entities_in_their_transaction()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
        {
            waverless.BuildIndexes<Booking>("hotel");
            waverless.AddHotelFunctions();
        });
        var store = host.Store("hotel");
        await store.SetTextAsync("wish_2", "Ann");
        Assert.Equal("Ann", await host.TextAsync("hotel", "answer_2"));
        var bookings = store.Query<Booking>().Where(Booking.By.Room == "2");
        Assert.Equal("Ann", (await bookings.FirstOrDefaultAsync())!.Guest);
    }

    [Fact]
    public async Task Partitioned_entities_are_queried_by_key_or_across_partitions()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("desk");
        await store.SaveManyAsync([new Ticket("acme", 1, 2, "x"), new("zeta", 1, 1, "x")]);

        var acme = store.Query<Ticket>().Where(Ticket.By.Tenant == "acme").OrderBy(Ticket.By.Rank);
        var ofAll = store.Query<Ticket>().AcrossPartitions().OrderBy(Ticket.By.Rank);

        Assert.Equal(1, await acme.CountAsync());
        Assert.Equal("zeta", (await ofAll.FirstOrDefaultAsync())?.Tenant);
    }
}

[Entity("booking_{Id}")]
[Index(nameof(Room), nameof(Start))]
public sealed partial record Booking(
    Guid Id,
    string Room,
    [property: Index] DateTimeOffset Start,
    string Guest
);

[Entity("member_{Id}")]
public sealed partial record Member(
    int Id,
    [property: Index(IsUnique = true, IgnoreCase = true)] string? Email
);

[Entity("guest_{Id}")]
public sealed partial record Guest(Guid Id, string FirstName, [property: Index] string LastName)
{
    public static EntityMigration<Guest> Migration { get; } =
        EntityMigration.From(
            (GuestV1 old) => new Guest(old.Id, old.Name.Split(' ')[0], old.Name.Split(' ')[^1])
        );
}

[Entity("guest_{Id}")]
public sealed partial record GuestV1(Guid Id, string Name);

[Functions("hotel")]
public static class HotelFunctions
{
    [KvTrigger("booking_{}"), Writes("guest-of_{}")]
    public static async Task NoteGuestAsync(Booking booking, FunctionContext context) =>
        await context.SetTextAsync($"guest-of_{booking.Id}", booking.Guest);

    [KvTrigger("wish_{room}"), Writes<Booking>, Writes("answer_{}")]
    public static async Task BookAsync(string room, KvKey key, FunctionContext context)
    {
        var start = new DateTimeOffset(2026, 12, 24, 18, 0, 0, TimeSpan.Zero);
        var guest = await context.GetTextAsync(key);
        var other = await context
            .Query<Booking>()
            .Where(Booking.By.Room == room)
            .Where(Booking.By.Start == start)
            .FirstOrDefaultAsync();
        if (other is null)
        {
            await context.SaveAsync(new Booking(Guid.NewGuid(), room, start, guest!));
        }

        await context.SetTextAsync($"answer_{room}", other?.Guest ?? guest!);
    }
}

[Entity("ticket_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
[Index(nameof(Tenant), nameof(Code), IsUnique = true)]
public sealed partial record Ticket(string Tenant, int Id, [property: Index] int Rank, string Code);

public readonly record struct StayId(Guid Value);

[Entity("stay_{Id}")]
public sealed partial record Stay(StayId Id, [property: Index] StayId? Previous);
