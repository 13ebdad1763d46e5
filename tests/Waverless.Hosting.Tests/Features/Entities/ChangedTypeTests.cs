using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Entities;
using Waverless.Entities.Json;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Shapes;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Hosting.Entities;

/// <summary>Stored entities meet other versions of their type.</summary>
public sealed class ChangedTypeTests
{
    private const string Key = "client_1";

    private static readonly First.Client Ann = new(1, "ann", 250, First.Tier.Gold);

    [Fact]
    public async Task An_undeclared_rename_or_number_is_refused_before_any_read_or_write()
    {
        await using var node = await StartAsync();
        var store = node.Store("shop");
        await store.SaveAsync(Ann);
        var stored = await store.GetTextAsync(Key);

        await RefusedAsync(
            "\"balance\", \"Credit\"",
            async () => await store.GetAsync(Renamed.Client.KeyOf(1))
        );
        await RefusedAsync(
            "'balance'",
            async () => await store.Query<Renamed.Client>().CountAsync()
        );
        await RefusedAsync(
            "'balance'",
            async () => await store.SaveAsync(new Renamed.Client(1, "a", 0, default))
        );
        await RefusedAsync("Gold = 1", async () => await store.GetAsync(Shifted.Client.KeyOf(1)));

        Assert.Equal(stored, await store.GetTextAsync(Key));
    }

    [Fact]
    public async Task Declared_changes_are_read_and_saved_and_the_earlier_version_refuses_the_result()
    {
        await using var node = await StartAsync();
        var store = node.Store("shop");
        await store.SaveAsync(Ann);

        Assert.Equal(
            [new(1, 250, Declared.Tier.Premium)],
            await store
                .Query<Declared.Client>()
                .Where(Declared.Client.By.Credit == 250)
                .AllAsync()
                .ToListAsync()
        );
        await store.UpdateAsync(
            Declared.Client.KeyOf(1),
            client => client with { Credit = client.Credit + 1 }
        );

        Assert.Equal("""{"id":1,"credit":251,"tier":1}""", await store.GetTextAsync(Key));
        await RefusedAsync("'credit'", async () => await store.GetAsync(First.Client.KeyOf(1)));
        await RefusedAsync(
            "'credit'",
            async () => await store.Query<First.Client>().FirstOrDefaultAsync()
        );
    }

    [Fact]
    public async Task A_save_replaces_an_entity_with_two_values_for_one_member()
    {
        await using var node = await StartAsync();
        var store = node.Store("shop");
        await store.SaveAsync(Ann);
        await store.SaveAsync(new Declared.Client(1, 5, default));
        await store.SaveAsync(Ann);
        await RefusedAsync(
            "different values",
            async () => await store.GetAsync(Declared.Client.KeyOf(1))
        );

        await store.SaveAsync(new Declared.Client(1, 9, default));

        Assert.Equal("""{"id":1,"credit":9,"tier":0}""", await store.GetTextAsync(Key));
        Assert.Equal(
            0,
            await store.Query<Declared.Client>().Where(Declared.Client.By.Credit == 5).CountAsync()
        );
    }

    [Theory]
    [InlineData("0")]
    [InlineData("0.00")]
    [InlineData("false")]
    [InlineData("null")]
    [InlineData("\"\"")]
    [InlineData("[]")]
    [InlineData("\"leftover\"")]
    public void A_changed_item_keeps_a_zero_or_a_leftover(string value)
    {
        var stored = $$"""{"parts":[{"size":1,"x":3},{"size":2,"y":{{value}}}]}""";

        var kept = UnknownMembers.Keep(
            Encoding.UTF8.GetBytes(stored),
            """{"parts":[{"size":1},{"size":7}]}"""u8.ToArray(),
            EntityKind<Crate>.Instance.Shape,
            path => path == "parts[].y" && value.Contains("leftover", StringComparison.Ordinal)
        );

        Assert.Equal(stored.Replace('2', '7'), Encoding.UTF8.GetString(kept));
    }

    [Fact]
    public async Task A_type_is_usable_without_the_metadata_and_is_compared_when_that_returns()
    {
        await using var node = await StartAsync();
        await node.Store("shop").SaveAsync(Ann);
        var own = node.Node.Parts.Entities.Records!;
        var engine = new FailingReads(own.Engine);
        var records = new ShapeRecords(engine, own.Catalog, own.Tasks, own.Logger);
        var shape = new EntityShape(records, "shop", EntityKind<Shifted.Client>.Instance);

        await shape.CheckAsync(isWrite: false);
        await shape.CheckAsync(isWrite: true);
        Assert.False(shape.IsLeftover("fax"));

        engine.IsDown = false;
        await Eventually.HoldsAsync(async () =>
            await Record.ExceptionAsync(() => shape.CheckAsync(isWrite: false)) is MisfitException
        );
    }

    [Fact]
    public async Task Every_write_of_an_earlier_version_keeps_the_members_of_a_later_one()
    {
        await using var node = await StartAsync();
        var store = node.Store("shop");
        var random = new Random(5);
        var later = new Longer.Client(1, "ann", 250, First.Tier.Gold);
        await store.SaveAsync(later);
        for (var step = 0; step < 60; step++)
        {
            later = later with { Balance = step };
            var earlier = Ann with { Balance = step };
            switch (random.Next(4))
            {
                case 0:
                    later = later with { Points = step };
                    await store.SaveAsync(later);
                    break;
                case 1:
                    await store.SaveAsync(earlier);
                    break;
                case 2:
                    await store.UpdateAsync(First.Client.KeyOf(1), _ => earlier);
                    break;
                default:
                    await store.SaveManyAsync([earlier]);
                    break;
            }

            Assert.Equal(later, await store.GetAsync(Longer.Client.KeyOf(1)));
        }
    }

    [Fact]
    public async Task Nested_members_stay_with_their_object_or_the_save_is_refused()
    {
        await using var node = await StartAsync();
        var store = node.Store("shop");
        await store.SetTextAsync(
            "crate_1",
            """{"id":1,"lid":{"size":1,"x":0},"parts":[{"size":2,"x":2},{"size":3,"x":3},"""
                + """{"size":4,"x":4}],"named":{"a":{"size":5,"x":5},"b":{"size":6,"x":6}}}"""
        );

        await store.SaveAsync(
            new Crate(1, new(9), [new(4), new(2)], new() { ["b"] = new(7), ["c"] = new(8) })
        );
        await RefusedAsync(
            "[FormerMember(\"x\")] to CratePart",
            async () => await store.SaveAsync(new Crate(1, new(9), [new(4), new(0)], []))
        );

        Assert.Equal(
            """{"id":1,"lid":{"size":9,"x":0},"parts":[{"size":4,"x":4},{"size":2,"x":2}],"named":"""
                + """{"b":{"size":7,"x":6},"c":{"size":8}}}""",
            await store.GetTextAsync("crate_1")
        );
    }

    [FullRunFact]
    [ExpectsLog(LogId.LeftoverMembers)]
    public async Task Entities_from_before_the_record_stay_readable_with_their_unknown_members()
    {
        using var folder = new TempFolder();
        var settings = TestNode.Settings(("DataFolder", folder["data"]));
        await using (var earlier = await TestNode.StartAsync(_ => { }, settings))
        {
            await earlier
                .Store("shop")
                .SetTextAsync(Key, """{"id":1,"name":"ann","fax":"0","tier":1}""");
            await earlier.Host.StopAsync();
        }

        await using var node = await TestNode.StartAsync(_ => { }, settings);
        var store = node.Store("shop");
        Assert.Equal(Ann with { Balance = 0 }, await store.GetAsync(First.Client.KeyOf(1)));
        await Eventually.HoldsAsync(() => node.Log.Of(LogLevel.Warning).Any());
        await store.SetTextAsync("client_2", """{"id":2,"name":"bob","credit":5,"tier":1}""");

        await RefusedAsync("'credit'", async () => await store.GetAsync(First.Client.KeyOf(2)));
        await store.UpdateAsync(First.Client.KeyOf(1), _ => Ann);
        Assert.Equal("0", (string?)JsonNode.Parse((await store.GetTextAsync(Key))!)!["fax"]);
    }

    [Fact]
    public void A_version_that_was_accepted_once_is_accepted_after_any_other_versions()
    {
        Type[] versions =
        [
            typeof(First.Client),
            typeof(Longer.Client),
            typeof(Renamed.Client),
            typeof(Shifted.Client),
            typeof(Declared.Client),
        ];
        Gen.Int[0, versions.Length - 1]
            .Select(at => versions[at])
            .Array[1, 8]
            .Seeded()
            .Sample(order =>
            {
                var facts = ShapeFacts.Empty;
                var accepted = new HashSet<Type>();
                foreach (var type in order)
                {
                    var shape = ValueShape.Of(JsonSerializerOptions.Web.GetTypeInfo(type));
                    try
                    {
                        facts = ShapeFacts.Decode(
                            facts.Accept("1", shape, hasMembers: true).Encode()
                        );
                        accepted.Add(type);
                    }
                    catch (MisfitException)
                    {
                        Assert.DoesNotContain(type, accepted);
                    }
                }

                Assert.False(accepted.IsSupersetOf([typeof(First.Client), typeof(Shifted.Client)]));
            });
    }

    private static Task<TestNode> StartAsync() =>
        TestNode.StartAsync(waverless => waverless.UseMemory());

    private static async Task RefusedAsync(string text, Func<Task> use) =>
        Assert.Contains(text, (await Assert.ThrowsAnyAsync<JsonException>(use)).Message);

    private sealed class FailingReads(IStorageEngine inner) : DelegatingStorageEngine(inner)
    {
        public bool IsDown { get; set; } = true;

        public override ValueTask<KvRead> GetAsync(
            PartitionId p,
            KvKey key,
            ReadOptions how,
            IBufferWriter<byte> into,
            CancellationToken ct
        ) =>
            IsDown
                ? throw new StorageException(StorageError.Unavailable, "The node is down.")
                : Inner.GetAsync(p, key, how, into, ct);
    }
}

[Entity("crate_{Id}")]
internal sealed partial record Crate(
    int Id,
    CratePart Lid,
    List<CratePart> Parts,
    Dictionary<string, CratePart> Named
);

internal sealed record CratePart(int Size);
