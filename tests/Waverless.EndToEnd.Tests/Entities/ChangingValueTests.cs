using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>Entities that are read with other values than those with which they were saved.</summary>
public sealed class ChangingValueTests
{
    [Fact]
    public async Task A_build_stores_the_random_initial_value_of_a_new_indexed_property()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SaveManyAsync<Pupil>([new(1, "a"), new(2, "b"), new(3, "c")]);

        await host.Store.BuildIndexesAsync<TaggedPupil>();
        await host.Store.DeleteAsync(TaggedPupil.KeyOf(1));
        await host.Store.UpdateAsync(TaggedPupil.KeyOf(2), pupil => pupil);

        var third = await host.Store.GetAsync(TaggedPupil.KeyOf(3));
        var all = host.Store.Query<TaggedPupil>();
        Assert.Equal(2, await all.OrderBy(TaggedPupil.By.Tag).CountAsync());
        Assert.Equal(
            third,
            await all.Where(TaggedPupil.By.Tag == third!.Tag).FirstOrDefaultAsync()
        );
    }

    [Fact]
    public async Task Every_write_updates_the_index_entries_of_rounded_and_computed_values()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SaveManyAsync(Enumerable.Range(1, 5).Select(id => new Gauge(id, 1.4)));

        await host.Store.DeleteAsync(Gauge.KeyOf(1));
        await host.Store.EraseAsync(Gauge.KeyOf(2));
        await host.Store.UpdateAsync(Gauge.KeyOf(3), gauge => gauge);
        await host.Store.SaveAsync(new Gauge(4, 1.3));
        await host.Store.SaveManyAsync([new Gauge(5, 1.2)]);

        var all = host.Store.Query<Gauge>();
        Assert.Equal(3, await all.OrderBy(Gauge.By.Level).CountAsync());
        Assert.Equal(3, await all.Where(Gauge.By.Level == 1).CountAsync());
        Assert.Equal(3, await all.OrderBy(Gauge.By.Sample).CountAsync());
    }

    [Fact]
    public async Task Entities_stay_readable_after_adding_a_json_context_with_other_property_names()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SaveAsync(new Pupil(1, "Ann"));

        Assert.Equal(new ListedPupil(1, "Ann"), await host.Store.GetAsync(ListedPupil.KeyOf(1)));
    }

    [Fact]
    public async Task Saving_an_entity_that_could_not_be_read_back_throws()
    {
        await using var host = await OperatedHost.StartAsync();

        var failure = await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await host.Store.SaveAsync(new ListedPupil(1, "Ann", new HashSet<int> { 1 }))
        );

        Assert.Contains("Marks", failure.Message);
        Assert.Empty(await host.KeysAsync("pupil"));
    }

    [Fact]
    public async Task Reading_an_invalid_entity_throws_an_error_that_names_its_key()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SetTextAsync("pupil_7", """{"id":7,"firstName":1}""");

        var failure = await Assert.ThrowsAsync<JsonException>(async () =>
            await host.Store.GetAsync(Pupil.KeyOf(7))
        );

        Assert.Contains("'pupil_7'", failure.Message);
    }

    [Fact]
    public async Task The_key_of_another_type_is_neither_read_nor_changed()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SaveAsync(new CrateLid("7"));
        var key = Crate.KeyOf("lid-7");

        Assert.Null(await host.Store.GetAsync(key));
        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await host.Store.DeleteAsync(key)
        );
        Assert.Equal(new CrateLid("7"), await host.Store.GetAsync(CrateLid.KeyOf("7")));
    }

    [Fact]
    public async Task Omitted_defaults_and_quoted_numbers_are_kept_without_a_context()
    {
        await using var host = await OperatedHost.StartAsync();
        var crate = new Crate("a") { IsOpen = false, Weight = 5 };

        await host.Store.SaveAsync(crate);

        Assert.Equal(crate, await host.Store.GetAsync(Crate.KeyOf("a")));
    }

    [Fact]
    public async Task Unique_indexes_are_inherited()
    {
        await using var host = await OperatedHost.StartAsync();
        await host.Store.SaveAsync(new Tutor(1, "ann", "a"));

        Assert.Contains(
            "same Login",
            (await host.Store.TrySaveAsync(new Tutor(2, "ann", "b"))).Reason
        );
        Assert.Contains(
            "same Desk",
            (await host.Store.TrySaveAsync(new Tutor(2, "bob", "a"))).Reason
        );
    }
}

[Entity("pupil_{Id}")]
internal sealed partial record Pupil(int Id, string FirstName);

[Entity("pupil_{Id}")]
internal sealed partial record TaggedPupil(int Id, string FirstName)
{
    [Index]
    public Guid Tag { get; init; } = Guid.NewGuid();
}

[Entity("pupil_{Id}", Json = typeof(PupilJson))]
internal sealed partial record ListedPupil(
    int Id,
    string FirstName,
    IReadOnlySet<int>? Marks = null
);

[JsonSerializable(typeof(ListedPupil))]
internal sealed partial class PupilJson : JsonSerializerContext;

[Entity("gauge_{Id}")]
internal sealed partial record Gauge(
    int Id,
    [property: Index, JsonConverter(typeof(Rounded))] double Level
)
{
    [Index]
    public string Sample => $"{Id} {Guid.NewGuid()}";
}

internal sealed class Rounded : JsonConverter<double>
{
    public override double Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => reader.GetDouble();

    public override void Write(
        Utf8JsonWriter writer,
        double value,
        JsonSerializerOptions options
    ) => writer.WriteNumberValue(Math.Round(value));
}

[Entity("crate-{Id}")]
internal sealed partial record Crate(string Id)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOpen { get; set; } = true;

    [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
    public long Weight { get; set; }
}

[Entity("crate-lid-{Id}")]
internal sealed partial record CrateLid(string Id);

[Index(nameof(Login), IsUnique = true)]
internal abstract record Staff(string Login)
{
    [Index(IsUnique = true)]
    public abstract string Desk { get; init; }
}

[Entity("tutor_{Id}")]
internal sealed partial record Tutor(int Id, string Login, string Desk) : Staff(Login);
