using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>An entity is read as it was saved, or saving it fails.</summary>
public sealed class RoundTripTests : IAsyncLifetime
{
    private GuideHost _host = null!;

    private IKvStore Store => _host.Store("shop");

    public async ValueTask InitializeAsync() => _host = await GuideHost.StartAsync();

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public async Task Inherited_private_and_get_only_members_are_kept()
    {
        var ticket = new Ticket
        {
            Id = 4,
            Seats = 2,
            Secret = "x",
        };
        ticket.Assign("ann");

        await Store.SaveAsync(ticket);
        var read = await Store
            .Query<Ticket>()
            .Where(Ticket.By.Owner == "ann")
            .FirstOrDefaultAsync();

        Assert.Equal((4, ticket.Code, 2, null), (read!.Id, read.Code, read.Seats, read.Secret));
    }

    [Fact]
    public async Task State_that_cannot_be_stored_without_a_context_is_rejected()
    {
        var ticket = new Ticket();
        ticket.Note("late");

        Assert.Contains("'Notes'", await RefusalAsync(ticket));
        Assert.Null(await Store.GetAsync(Ticket.KeyOf(0)));
    }

    [Fact]
    public async Task Declared_subtypes_are_kept_and_others_are_rejected()
    {
        await Store.SaveAsync<Vehicle>(new Truck(1, 3));

        Assert.Equal(new Truck(1, 3), await Store.GetAsync(Vehicle.KeyOf(1)));
        Assert.Contains("typeof(Bicycle)", await RefusalAsync<Vehicle>(new Bicycle(2)));
    }

    [Fact]
    public async Task An_enum_with_a_converter_reads_numbers_that_were_stored_earlier()
    {
        await Store.SetTextAsync("shirt_1", """{"id":1,"size":1}""");
        await Store.UpdateAsync(Shirt.KeyOf(1), old => old);

        Assert.Equal("""{"id":1,"size":"L"}""", await Store.GetTextAsync("shirt_1"));
    }

    [Fact]
    public async Task A_context_keeps_tuples_and_members_without_a_public_setter()
    {
        var route = new Tour(1, (3, "north")) { Stops = { new Stop("a") } };
        route.Stops[0].Visit();

        await Store.SaveAsync(route);
        var read = await Store.GetAsync(Tour.KeyOf(1));

        Assert.Equal((3, "north"), read!.Gate);
        Assert.Equal(1, Assert.Single(read.Stops).Visits);
    }

    [Fact]
    public async Task A_context_rejects_nested_values_that_would_change()
    {
        var hidden = new Stop("a");
        hidden.Load("tea");

        Assert.Contains(
            "Depot",
            await RefusalAsync(new Tour(1, default) { Stops = { new Depot() } })
        );
        Assert.Contains(
            "'stops[0].cargo'",
            await RefusalAsync(new Tour(1, default) { Stops = { hidden } })
        );
        Assert.Contains(
            "'undo[0]'",
            await RefusalAsync(new Tour(1, default) { Undo = new([1, 2]) })
        );
    }

    [Fact]
    public async Task With_a_context_only_absent_init_properties_get_their_initializers()
    {
        await Store.SetTextAsync("tour_1", """{"id":1}""");
        await Store.SaveAsync(new Tour(2, default) { IsOpen = false, Label = null });

        var (earlier, later) = (
            await Store.GetAsync(Tour.KeyOf(1)),
            await Store.GetAsync(Tour.KeyOf(2))
        );

        Assert.Equal((true, "tour 1"), (earlier!.IsOpen, earlier.Label));
        Assert.Equal((false, null), (later!.IsOpen, later.Label));
    }

    [Fact]
    public async Task A_get_only_member_that_JSON_cannot_create_is_skipped_or_rejected()
    {
        await Store.SetTextAsync("shelf_1", """{"id":1,"rows":[1]}""");

        Assert.Equal(1, (await Store.GetAsync(Shelf.KeyOf(1)))!.Id);
        Assert.True((await Store.SaveAsync(new Shelf { Id = 2 })).IsCommitted);
        Assert.Contains("'rows'", await RefusalAsync(new Shelf(5)));
    }

    private async Task<string> RefusalAsync<T>(T entity)
        where T : class, IEntity<T> =>
        (
            await Assert.ThrowsAsync<NotSupportedException>(async () =>
                await Store.SaveAsync(entity)
            )
        ).Message;
}

internal abstract class Owned
{
    public int Id { get; init; }

    [Index]
    public string? Owner { get; private set; }

    public Guid Code { get; } = Guid.NewGuid();

    public void Assign(string owner) => Owner = owner;
}

[Entity("ticket_{Id}")]
internal sealed partial class Ticket : Owned
{
    private readonly List<string> _notes = [];

    public IReadOnlyList<string> Notes => _notes;

    public int Seats { get; set; }

    [JsonIgnore]
    public string? Secret { get; set; }

    public void Note(string text) => _notes.Add(text);
}

[Entity("vehicle_{Id}")]
internal sealed partial record VehicleV1(int Id);

[Entity("vehicle_{Id}")]
[JsonDerivedType(typeof(Truck), "truck")]
internal partial record Vehicle(int Id)
{
    public static EntityMigration<Vehicle> Migration { get; } =
        EntityMigration.From((VehicleV1 old) => new Vehicle(old.Id));
}

internal sealed record Truck(int Id, int Axles) : Vehicle(Id);

internal sealed record Bicycle(int Id) : Vehicle(Id);

[JsonConverter(typeof(SizeConverter))]
internal enum ShirtSize
{
    Small,
    Large,
}

internal sealed class SizeConverter : JsonConverter<ShirtSize>
{
    public override ShirtSize Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => reader.GetString() == "L" ? ShirtSize.Large : ShirtSize.Small;

    public override void Write(
        Utf8JsonWriter writer,
        ShirtSize value,
        JsonSerializerOptions options
    ) => writer.WriteStringValue(value == ShirtSize.Large ? "L" : "S");
}

[Entity("shirt_{Id}")]
internal sealed partial record Shirt(int Id, ShirtSize Size);

[Entity("tour_{Id}", Json = typeof(TourJson))]
internal sealed partial record Tour(int Id, (int Number, string Side) Gate)
{
    private static long _reads;

    public List<Stop> Stops { get; } = [];

    public Stack<int>? Undo { get; set; }

    public bool IsOpen { get; init; } = true;

    public string? Label { get; init; } = $"tour {Id}";

    /// <summary>Changes with each read, like a value that is computed from the clock.</summary>
    public long Age => Id + Interlocked.Increment(ref _reads);
}

internal class Stop(string name)
{
    private readonly List<string> _loaded = [];

    public string Name => name;

    public int Visits { get; private set; }

    public IReadOnlyList<string> Cargo => _loaded;

    public void Visit() => Visits++;

    public void Load(string cargo) => _loaded.Add(cargo);
}

internal sealed class Depot() : Stop("depot");

[Entity("shelf_{Id}", Json = typeof(TourJson))]
internal sealed partial class Shelf(params int[] rows)
{
    public Shelf()
        : this([]) { }

    public int Id { get; set; }

    public ReadOnlyCollection<int> Rows { get; } = new(rows);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Tour))]
[JsonSerializable(typeof(Shelf))]
internal sealed partial class TourJson : JsonSerializerContext;
