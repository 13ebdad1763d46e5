using System.Text.Json.Serialization;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Timers;

namespace Waverless.EndToEnd.Entities;

/// <summary>Indexes and triggers stay right for plain writes, changed code and long values.</summary>
public sealed class StrictEntityTests
{
    private static readonly string LongKey = new('ü', 60);

    private readonly Channel<object?> _received = Channel.CreateUnbounded<object?>();

    [Fact]
    public async Task Plain_writes_to_indexed_entities_are_refused()
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "shop/set",
                async (FunctionContext context) =>
                {
                    await context.SaveAsync(new Hall("a", 1));
                    await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
                        await context.SetJsonAsync("hall-a", new Hall("a", 2))
                    );
                },
                f => f.Writes<Hall>()
            )
        );
        var store = host.Store("shop");

        await host.CompleteAsync("shop/set");
        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await store.SetJsonAsync("hall-b", new Hall("b", 2))
        );
        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await store.DeleteRangeAsync(KvRange.Prefix("hall-"))
        );

        await store.SetTextAsync("hall-count", "1");
        await store.DeleteAsync("hall-count");
        Assert.Equal([new Hall("a", 1)], await store.Query<Hall>().AllAsync().ToListAsync());
        await store.EraseAsync("hall-a");
    }

    [Fact]
    public async Task A_build_reports_duplicates_until_they_are_resolved()
    {
        await using var host = await StartAsync();
        var store = host.Store("shop");
        await store.SaveManyAsync<ExactMember>([
            new(1, "a"),
            new(2, "A"),
            new(3, null),
            new(4, null),
        ]);

        var failure = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await store.BuildIndexesAsync<Member>()
        );

        Assert.Contains("'member_1' and 'member_2' have the same Email", failure.Message);
        await store.SaveAsync(new Member(2, "b"));
        await store.BuildIndexesAsync<Member>();
    }

    [Fact]
    public async Task Queries_follow_a_changed_default_name_or_formula()
    {
        await using var host = await StartAsync();
        var store = host.Store("shop");
        await store.SaveAsync(new BareLot(0));
        await store.SaveManyAsync(Enumerable.Range(1, 300).Select(id => new Lot(id, 1, 9)));
        await store.BuildIndexesAsync<Lot>();

        for (var round = 0; round < 3; round++)
        {
            var all = store.Query<ChangedLot>();
            Assert.Equal(1, await all.Where(ChangedLot.By.Size == 5).CountAsync());
            Assert.Equal(0, await all.Where(ChangedLot.By.Grade == 1).CountAsync());
            Assert.Equal(1, await all.Where(ChangedLot.By.Price == 3).CountAsync());
            await (
                round == 0
                    ? store.DeleteAsync(ChangedLot.KeyOf(7)).AsTask()
                    : store.BuildIndexesAsync<ChangedLot>().AsTask()
            );
        }

        Assert.Equal(1, await store.Query<Lot>().Where(Lot.By.Size == 0).CountAsync());
    }

    [Fact]
    public async Task New_init_properties_of_nested_objects_get_their_initializers()
    {
        await using var host = await StartAsync();
        await host.Store("shop")
            .SetTextAsync(
                "tray_1",
                """
                {"Id":1,"Set":[{"Name":"a"},{"Name":"b","Count":0}],
                 "Map":{"k":{"Name":"c","Inner":{"Name":"d"}}}}
                """
            );

        var tray = (await host.Store("shop").GetAsync(Tray.KeyOf(1)))!;

        Assert.True(tray.Set.SetEquals([new("a"), new("b") { Count = 0 }]));
        Assert.Equal(new("c", new("d")), tray.Map["k"]);
    }

    [Fact]
    public async Task ValueAtEvent_passes_each_version_of_a_large_entity()
    {
        var saved = new TaskCompletionSource();
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "shop/changed",
                async (Pupil pupil) =>
                {
                    await saved.Task;
                    Receive(pupil.FirstName.Length);
                },
                f => f.OnSet("pupil_{}").ValueAtEvent()
            )
        );
        int[] sizes = [1, 20_000, 1_000_000, 2];

        foreach (var size in sizes)
        {
            await host.Store("shop").SaveAsync(new Pupil(1, new string('x', size)));
        }

        saved.SetResult();
        Assert.Equal(sizes.Cast<object?>(), await TakeAsync(4));
    }

    [Fact]
    public async Task ValueAtEvent_passes_a_large_deleted_entity()
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "shop/gone",
                (Pupil? pupil) => Receive(pupil?.FirstName.Length),
                f => f.OnDelete("pupil_{}").ValueAtEvent()
            )
        );
        await host.Store("shop").SaveAsync(new Pupil(1, new string('x', 20_000)));
        await host.Store("shop").DeleteAsync(Pupil.KeyOf(1));
        Assert.Equal(20_000, Assert.Single(await TakeAsync(1)));
    }

    [Fact]
    public async Task ValueAtEvent_passes_a_large_plain_value()
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "shop/plain",
                (FunctionContext context) => Receive(context.Events[0].Value?.Length),
                f => f.OnSet("plain").OnDelete("plain").ValueAtEvent()
            )
        );
        await host.Store("shop").SetTextAsync("plain", new string('x', 900_000));
        await host.Store("shop").DeleteAsync("plain");
        Assert.All(await TakeAsync(2), length => Assert.Equal(900_000, length));
    }

    [Fact]
    public async Task All_work_receives_the_text_of_a_long_key()
    {
        var timer = new NamedTimer(
            "t",
            "note",
            FunctionTimer.Once(DateTimeOffset.UnixEpoch.AddDays(1))
        );
        await using var host = await StartAsync(waverless =>
            waverless
                .AddFunction(
                    "shop/note",
                    (FunctionContext context) => Receive(context.PartitionKey),
                    f => f.OnMessage().Rpc()
                )
                .AddFunction(
                    "shop/changed",
                    (string tenant, FunctionContext context) => PassAsync(tenant, context),
                    f => f.OnSet("ad_{tenant}_{}").Reads<PlainAd>().Sends("note")
                )
                .AddFunction("shop/start", PassAsync, f => f.PartitionBy("tenant").Sends("note"))
        );

        await host.Store("shop").SaveAsync(new PlainAd(LongKey, 1, 1, 1, ""));
        await host.CompleteAsync("shop/start", LongKey);
        await host.CompleteAsync("shop/note", partitionKey: LongKey);
        await host.Store("shop").EnqueueTextAsync("note", "", new() { PartitionKey = LongKey });
        await host.Services.GetRequiredService<ITimers>().ForKey(LongKey).SetAsync(timer);

        Assert.All(await TakeAsync(9), key => Assert.Equal(LongKey, key));

        async Task PassAsync(string tenant, FunctionContext context)
        {
            Receive(tenant);
            await context.EnqueueTextAsync("note", "");
            await context.CallAsync(FunctionAddress.Parse("shop/note"));
        }
    }

    private static Task<GuideHost> StartAsync(Action<IWaverlessBuilder>? configure = null) =>
        GuideHost.StartAsync(waverless =>
        {
            configure?.Invoke(waverless);
        });

    private void Receive(object? value) => _received.Writer.TryWrite(value);

    private async Task<List<object?>> TakeAsync(int count)
    {
        await Eventually.HoldsAsync(() => _received.Reader.Count == count);
        return await _received.Reader.ReadAllAsync().Take(count).ToListAsync();
    }
}

[Entity("lot_{Id}")]
internal sealed partial record BareLot(int Id);

[Entity("lot_{Id}")]
internal sealed partial record Lot(int Id, [property: Index] int Grade, [property: Index] int Size)
{
    [Index]
    public int Price => Scale(Id);

    private static int Scale(int value) => 2 * value;
}

[Entity("lot_{Id}")]
[FormerMember("grade")]
internal sealed partial record ChangedLot(
    int Id,
    [property: Index, JsonPropertyName("g")] int Grade,
    [property: Index] int Size = 5
)
{
    [Index]
    public int Price => Scale(Id);

    private static int Scale(int value) => 3 * value;
}

[Entity("tray_{Id}", Json = typeof(TrayJson))]
internal sealed partial record Tray(
    int Id,
    HashSet<TrayItem> Set,
    Dictionary<string, TrayItem> Map
);

internal sealed record TrayItem(string Name, TrayItem? Inner = null)
{
    public int Count { get; init; } = 3;
}

[JsonSerializable(typeof(Tray))]
internal sealed partial class TrayJson : JsonSerializerContext;
