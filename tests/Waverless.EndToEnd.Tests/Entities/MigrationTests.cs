using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>Entities that an earlier version of a program has stored.</summary>
public sealed class MigrationTests
{
    private const string State = "~index/person_*/.ready";
    private const string Migrated = "Last.2\n#3\n=Last.2 0=text";

    [Fact]
    public async Task Entities_of_earlier_versions_are_converted_on_read()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new PersonV1(1, "Ann Smith"));
        await store.SaveAsync(new PersonV2(2, "Bob", "Jones"));
        var byName = store.Query<Person>().OrderBy(Person.By.Last);

        Assert.Equal(new Person(1, "Ann", "Smith", 9), await store.GetAsync(Person.KeyOf(1)));
        Assert.Equal([2, 1], await IdsAsync());
        await store.UpdateAsync(Person.KeyOf(1), old => old with { Last = "Adams" });
        Assert.Equal([1, 2], await IdsAsync());

        async Task<List<int>> IdsAsync() =>
            [.. (await byName.PageAsync(1, 10)).Items.Select(person => person.Id)];
    }

    [Fact]
    public async Task A_migration_continues_after_a_crash_and_starts_no_functions()
    {
        var folder = Directory.CreateTempSubdirectory("waverless-migration-");
        var started = 0;
        Person.Converted = 0;
        try
        {
            await using (var host = await StartAsync())
            {
                var store = host.Store("shop");
                await store.CommitManyAsync(
                    Enumerable.Range(0, 450),
                    (batch, id) => batch.Set($"person_{id}", Encode(id))
                );
                await Eventually.HoldsAsync(() => Volatile.Read(ref started) >= 450);

                // Stops in the second of three commits.
                using var crash = new CancellationTokenSource();
                Person.OnConvert = () => (Person.Converted == 250 ? crash : null)?.Cancel();
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                    await store.BuildIndexesAsync<Person>(crash.Token)
                );
            }

            (Person.OnConvert, Person.Converted) = (null, 0);
            await using var again = await StartAsync(w => w.AddMigration<Person>("shop"));
            var people = again.Store("shop");
            await Eventually.HoldsAsync(async () => await people.GetTextAsync(State) == Migrated);

            Assert.Equal(250, Person.Converted);
            var last = await people.GetTextAsync("person_449");
            Assert.StartsWith("""{"~version":3,""", last);
            Assert.Equal(450, await people.Query<Person>().OrderBy(Person.By.Last).CountAsync());
            Assert.Equal(450, started);
        }
        finally
        {
            Person.OnConvert = null;
            folder.Delete(recursive: true);
        }

        Task<GuideHost> StartAsync(Action<IWaverlessBuilder>? configure = null) =>
            GuideHost.StartAsync(waverless =>
            {
                waverless
                    .AddFunction(
                        "shop/started",
                        (KvKey key) => Interlocked.Increment(ref started),
                        f => f.OnSet("person_{}")
                    )
                    .Configure(options => options.DataFolder = folder.FullName);
                configure?.Invoke(waverless);
            });

        static byte[] Encode(int id) =>
            JsonSerializer.SerializeToUtf8Bytes(
                new { id, name = $"Ann {id}" },
                JsonSerializerOptions.Web
            );
    }

    [Fact]
    public async Task The_failure_of_a_migration_names_the_key()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new PersonV1(7, "Cher"));

        var failure = await Assert.ThrowsAsync<IndexOutOfRangeException>(async () =>
            await store.BuildIndexesAsync<PersonV2>()
        );

        Assert.Equal(["person_7"], failure.Data.Values.Cast<string>());
    }

    [Fact]
    public async Task Entities_whose_migration_throws_are_replaced_with_their_index_entries()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveManyAsync(Enumerable.Range(1, 3).Select(id => new RoomV1(id, "east", "?")));

        Assert.True((await store.DeleteAsync(SizedRoom.KeyOf(1))).IsCommitted);
        Assert.True((await store.SaveAsync(new SizedRoom(2, "west", 20))).IsCommitted);
        await store.SaveManyAsync(new List<SizedRoom> { new(3, "west", 30) });

        Assert.Null(await store.GetAsync(SizedRoom.KeyOf(1)));
        var entries = (await store.ScanAsync(KvRange.Prefix("~index/room_*/Wing/"))).Entries;
        Assert.Equal(2, entries.Count(entry => entry.Value.Span.IndexOf("west"u8) >= 0));
        Assert.DoesNotContain(entries, entry => entry.Value.Span.IndexOf("east"u8) >= 0);
        await store.BuildIndexesAsync<SizedRoom>();
        Assert.Equal(new SizedRoom(2, "west", 20), await store.GetAsync(SizedRoom.KeyOf(2)));
    }

    [Fact]
    public async Task An_overwrite_that_cannot_check_a_unique_index_names_the_entity_and_the_fix()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new RoomV1(1, "east", "?"));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await store.SaveAsync(new NumberedRoom(1, 101))
        );

        Assert.Matches("NumberedRoom 'room_1'.*DeleteAsync", failure.Message);
        Assert.IsType<FormatException>(failure.InnerException);
        Assert.True((await store.DeleteAsync(NumberedRoom.KeyOf(1))).IsCommitted);
        Assert.True((await store.SaveAsync(new NumberedRoom(1, 101))).IsCommitted);
    }

    [Fact]
    public async Task An_older_program_cannot_overwrite_migrated_entities()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new PersonV1(1, "Ann Smith"));
        await store.BuildIndexesAsync<Person>();
        Assert.Equal(Migrated, await store.GetTextAsync(State));

        var failure = await Assert.ThrowsAsync<JsonException>(async () =>
            await store.SaveAsync(new PersonV1(1, "Ann"))
        );
        Assert.Contains("later version of this program", failure.Message);
        Assert.Equal(new Person(1, "Ann", "Smith", 9), await store.GetAsync(Person.KeyOf(1)));

        // An entity that the earlier program adds is migrated by the next start.
        await store.AddAsync(new PersonV1(2, "Bob Jones"));
        Assert.Equal("", await store.GetTextAsync(State));
        await store.BuildIndexesAsync<Person>();
        Assert.StartsWith("""{"~version":3,""", await store.GetTextAsync("person_2"));
    }
}

[Entity("room_{Id}")]
public sealed partial record RoomV1(int Id, [property: Index] string Wing, string Text);

[Entity("room_{Id}")]
public sealed partial record SizedRoom(int Id, [property: Index] string Wing, int Size)
{
    public static EntityMigration<SizedRoom> Migration { get; } =
        EntityMigration.From(
            (RoomV1 old) =>
                new SizedRoom(old.Id, old.Wing, int.Parse(old.Text, CultureInfo.InvariantCulture))
        );
}

[Entity("room_{Id}")]
public sealed partial record NumberedRoom(int Id, [property: Index(IsUnique = true)] int Number)
{
    public static EntityMigration<NumberedRoom> Migration { get; } =
        EntityMigration.From(
            (RoomV1 old) =>
                new NumberedRoom(old.Id, int.Parse(old.Text, CultureInfo.InvariantCulture))
        );
}

[Entity("person_{Id}")]
public sealed partial record PersonV1(int Id, string Name);

[Entity("person_{Id}")]
public sealed partial record PersonV2(int Id, string First, [property: Index] string Last)
{
    public static EntityMigration<PersonV2> Migration { get; } =
        EntityMigration.From(
            (PersonV1 old) => new PersonV2(old.Id, old.Name.Split(' ')[0], old.Name.Split(' ')[1])
        );
}

[Entity("person_{Id}")]
public sealed partial record Person(int Id, string First, [property: Index] string Last, int Length)
{
    public static EntityMigration<Person> Migration { get; } =
        EntityMigration.From(
            (PersonV2 old) =>
            {
                Converted++;
                OnConvert?.Invoke();
                var length = old.First.Length + 1 + old.Last.Length;
                return new Person(old.Id, old.First, old.Last, length);
            }
        );

    public static int Converted { get; set; }

    public static Action? OnConvert { get; set; }
}
