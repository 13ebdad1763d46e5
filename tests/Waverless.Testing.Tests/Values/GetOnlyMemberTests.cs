using System.Collections.ObjectModel;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.Testing.Values.GetOnly;

/// <summary>Entities keep the content of their get-only collections and objects.</summary>
public sealed class GetOnlyMemberTests : IAsyncLifetime
{
    private WaverlessTestHost _host = null!;

    private IKvStore Store => _host.Store("a");

    public async ValueTask InitializeAsync() =>
        _host = await WaverlessTestHost.StartAsync(_ => { });

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public Task A_class_without_a_context_keeps_them() =>
        CheckAsync(new PlainClass(), PlainClass.KeyOf(0));

    [Fact]
    public Task A_class_with_a_context_keeps_them() =>
        CheckAsync(new ContextClass(), ContextClass.KeyOf(0));

    [Fact]
    public Task A_constructor_without_a_context_keeps_them() =>
        CheckAsync(new PlainBuilt(1), PlainBuilt.KeyOf(1));

    [Fact]
    public Task A_constructor_with_a_context_keeps_them() =>
        CheckAsync(new ContextBuilt(1), ContextBuilt.KeyOf(1));

    [Fact]
    public async Task Records_keep_them()
    {
        await Store.SaveAsync(new PlainRecord(1, [new("a", 2)]) { Items = { "b" } });
        await Store.SaveAsync(new ContextRecord(1) { Items = { "b" } });

        var plain = await Store.GetAsync(PlainRecord.KeyOf(1));
        Assert.Equal([new Part("a", 2)], plain!.Parts);
        Assert.Equal(["a", "b"], plain.Items);
        Assert.Equal(["a", "b"], (await Store.GetAsync(ContextRecord.KeyOf(1)))!.Items);
    }

    [Theory]
    [InlineData("""{"id":0}""")]
    [InlineData("""{"id":0,"items":null}""")]
    public async Task An_entity_that_was_stored_without_a_member_has_its_initial_items(string json)
    {
        await Store.SetTextAsync("plain-class_0", json);
        await Store.SetTextAsync("context-class_0", json);

        Holder[] read =
        [
            (await Store.GetAsync(PlainClass.KeyOf(0)))!,
            (await Store.GetAsync(ContextClass.KeyOf(0)))!,
        ];

        Assert.All(read, one => Assert.Equal(["north"], one.Zones.Concat(one.Items)));
    }

    [Fact]
    public async Task A_setter_that_fills_the_list_adds_no_item_twice()
    {
        await Store.SaveAsync(new Listed { Csv = "a,b" });

        Assert.Equal(["a", "b"], (await Store.GetAsync(Listed.KeyOf(0)))!.Items);
    }

    [Fact]
    public async Task With_the_rule_of_the_first_release_a_list_is_omitted_and_its_items_are_refused()
    {
        AppContext.SetSwitch($"Waverless.SkipReadOnlyMembers.{typeof(Skipping)}", true);

        await Store.SaveAsync(new Skipping(1));

        Assert.Equal("""{"id":1}""", await Store.GetTextAsync("skipping_1"));
        await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await Store.SaveAsync(new Skipping(2) { Items = { "a" } })
        );
    }

    [Fact]
    public async Task A_subtype_of_a_nested_class_is_refused()
    {
        var entity = new PlainClass { Boxes = { new LargeBox() } };

        await Assert.ThrowsAsync<NotSupportedException>(async () => await Store.SaveAsync(entity));
    }

    /// <summary>A project with <c>PublishAot</c> has the same switch, also before it is published.</summary>
    [FullRunFact]
    public async Task The_tests_also_pass_without_dynamic_code()
    {
        var assembly = typeof(GetOnlyMemberTests).Assembly.Location;
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            var path = Path.Combine(folder.FullName, "native.runtimeconfig.json");
            var config = JsonNode.Parse(
                await File.ReadAllTextAsync(Path.ChangeExtension(assembly, "runtimeconfig.json"))
            )!;
            var properties = config["runtimeOptions"]!["configProperties"] ??= new JsonObject();
            properties["System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported"] =
                false;
            await File.WriteAllTextAsync(path, config.ToJsonString());
            string[] arguments =
            [
                "exec",
                "--runtimeconfig",
                path,
                assembly,
                "-class",
                typeof(GetOnlyMemberTests).FullName!,
                "-method-",
                "*without_dynamic_code",
            ];
            var start = new ProcessStartInfo(
                Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet",
                arguments
            )
            {
                RedirectStandardOutput = true,
            };

            using var process = Process.Start(start)!;
            var output = await process.StandardOutput.ReadToEndAsync();
            await process.WaitForExitAsync();

            Assert.True(process.ExitCode == 0, output);
            Assert.DoesNotContain("Total: 0", output, StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task CheckAsync<T>(T entity, EntityKey<T> key)
        where T : Holder, IEntity<T>
    {
        entity.Items.Add("a");
        entity.Zones.Add("south");
        entity.Emptied.Clear();
        entity.Tags.Add("Tea");
        entity.Counts["Tea"] = 2;
        entity.Numbers.Add(1);
        entity.List.Add(1.5m);
        entity.Set.Add(DayOfWeek.Monday);
        entity.Map[3] = [4, null];
        entity.Observed.Add(5);
        entity.Queue.Enqueue(6);
        entity.Assigned.Add("c");
        entity.Boxes.Add(new Box { Label = "b", Parts = { new("p", 1) } });
        entity.Main.Label = "m";
        entity.Main.Parts.Add(new("q", 2));

        await Store.SaveAsync(entity);
        await Store.SaveAsync((await Store.GetAsync(key))!);
        var read = (await Store.GetAsync(key))!;

        Assert.Equal(JsonSerializer.Serialize(entity), JsonSerializer.Serialize(read));
        Assert.True(read.Tags.Contains("TEA") && read.Counts.ContainsKey("TEA"));
        Assert.True(
            JsonElement.DeepEquals(
                JsonSerializer.SerializeToElement(entity, JsonSerializerOptions.Web),
                JsonElement.Parse((await Store.GetTextAsync(key.Key))!)
            )
        );
    }
}

internal abstract class Holder
{
    protected Holder() => Assigned = ["b"];

    public List<string> Items { get; } = [];

    public List<string> Zones { get; } = ["north"];

    public ICollection<int> Emptied { get; } = [1];

    public HashSet<string> Tags { get; } = new(StringComparer.OrdinalIgnoreCase);

    public Dictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);

    public Collection<int> Numbers { get; } = [];

    public IList<decimal> List { get; } = [];

    public ISet<DayOfWeek> Set { get; } = new SortedSet<DayOfWeek>();

    public IDictionary<int, int?[]> Map { get; } = new Dictionary<int, int?[]>();

    public ObservableCollection<int> Observed { get; } = [];

    public Queue<int> Queue { get; } = new();

    public List<string> Assigned { get; }

    public List<Box> Boxes { get; } = [];

    public Box Main { get; } = new();
}

internal class Box
{
    public string Label { get; set; } = "";

    public List<Part> Parts { get; } = [new("first", 0)];
}

internal sealed class LargeBox : Box;

internal sealed record Part(string Name, int Count);

[Entity("plain-class_{Id}")]
internal sealed partial class PlainClass : Holder
{
    public int Id { get; set; }
}

[Entity("context-class_{Id}", Json = typeof(HolderJson))]
internal sealed partial class ContextClass : Holder
{
    public int Id { get; set; }
}

[Entity("plain-built_{Id}")]
internal sealed partial class PlainBuilt(int id) : Holder
{
    public int Id { get; } = id;
}

[Entity("context-built_{Id}", Json = typeof(HolderJson))]
internal sealed partial class ContextBuilt(int id) : Holder
{
    public int Id { get; } = id;
}

[Entity("plain-record_{Id}")]
internal sealed partial record PlainRecord(int Id, IReadOnlyList<Part> Parts)
{
    public List<string> Items { get; } = ["a"];
}

[Entity("context-record_{Id}", Json = typeof(HolderJson))]
internal sealed partial record ContextRecord(int Id)
{
    public List<string> Items { get; } = ["a"];
}

[Entity("skipping_{Id}")]
internal sealed partial record Skipping(int Id)
{
    public List<string> Items { get; } = [];
}

[Entity("listed_{Id}")]
internal sealed partial class Listed
{
    public int Id { get; set; }

    public List<string> Items { get; } = [];

    public string Csv
    {
        get => string.Join(',', Items);
        set => Items.AddRange(value.Split(','));
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ContextClass))]
[JsonSerializable(typeof(ContextBuilt))]
[JsonSerializable(typeof(ContextRecord))]
internal sealed partial class HolderJson : JsonSerializerContext;
