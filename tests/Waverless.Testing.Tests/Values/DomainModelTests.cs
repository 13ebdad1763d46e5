using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Values;

/// <summary>Values that System.Text.Json handles correctly give its result, and keep further state.</summary>
public sealed class DomainModelTests
{
    private static Wallet Wallet => new([new(1, "EUR"), new(2, "USD")], "ann");

    [Fact]
    public async Task Constants_follow_the_code_instead_of_the_stored_values()
    {
        const string Stored = """
            {"net":10,"gross":11,"unit":7,"rate":0.1,"term":"01:00:00","fee":{"amount":1},
             "zones":["west"],"limit":1,"factor":1}
            """;
        foreach (var type in TypesOf<Tariff>())
        {
            var read = await ReadAsync(Stored, type);

            Assert.Equal(Plain(JsonSerializer.Deserialize(Stored, type)), Plain(read));
            Assert.Equal(1.5, read.Factor);
        }
    }

    [Fact]
    public async Task Get_only_state_gets_its_stored_value_and_keeps_its_comparer()
    {
        var stored =
            $$"""{"title":"b","firstTitle":"a","id":"{{Guid.AllBitsSet}}","year":1999,"edition":7,"""
            + """ "origin":3,"scores":[2],"words":{"b":2},"tags":["c"]}""".TrimStart();
        foreach (var type in TypesOf<Draft>())
        {
            var read = await ReadAsync(stored, type);

            Assert.Equal(stored, Plain(read));
            Assert.True(read.Words.ContainsKey("B") && read.Tags.Contains("C"));
        }
    }

    [Fact]
    public Task Invalid_json_of_get_only_state_fails_the_read() =>
        Assert.ThrowsAsync<JsonException>(() => ReadAsync("""{"tags":5}""", TypesOf<Draft>()[0]));

    [Fact]
    public Task Members_that_the_constructor_derives_stay_connected() =>
        SendAsync(
            Wallet,
            one =>
                (
                    Plain(one),
                    ReferenceEquals(one.ByCurrency["eur"], one.Notes[0]),
                    one.Gate.GetType()
                )
        );

    [Fact]
    public Task An_index_that_a_callback_builds_is_not_filled_twice() =>
        SendAsync(new Glossary { Terms = ["ab"], Lengths = { ["ab"] = 2 } }, Plain);

    [Fact]
    public Task A_proxy_with_callbacks_and_locks_is_accepted() =>
        SendAsync(
            ProxyOf<Gadget>(one => one.Name = "a"),
            one => (one.Name, one.Slots.CurrentCount, one.Callback!())
        );

    [Fact]
    public Task A_parent_that_the_type_links_again_is_accepted()
    {
        var book = new Chapter { Parts = [new(), new()] };
        book.OnDeserialized();
        return SendAsync(book, one => one.Parts.Count(part => part.Parent == one));
    }

    [Theory]
    [InlineData("parent")]
    [InlineData("kind")]
    [InlineData("changes")]
    public async Task A_lossy_member_is_refused(string member)
    {
        var folder = new Folder { Size = (1, 2), Kind = member == "kind" ? typeof(int) : null };
        folder.Children.Add(new() { Parent = member == "parent" ? folder : null });
        if (member == "changes")
        {
            folder.Rename();
        }

        await using var host = await StartAsync<Folder>();
        foreach (var send in TypesOf<Folder>().SelectMany(type => ChannelsOf(host, folder, type)))
        {
            Assert.Contains(
                $"'{member}'",
                (await Assert.ThrowsAsync<NotSupportedException>(send)).Message
            );
        }
    }

    [Fact]
    public async Task Entities_that_lose_nothing_are_accepted()
    {
        await using var host = await StartAsync<Gadget>();
        var store = host.Store("a");

        await store.SaveAsync(ProxyOf<Gauge>(one => one.Id = "a"));
        await store.SaveAsync(new Purse(1, Wallet, ProxyOf<Gadget>(_ => { })));
        await store.SetTextAsync("gauge_b", """{"id":"b","rate":0.1}""");

        Assert.Equal("a", (await store.GetAsync(Gauge.KeyOf("a")))!.Id);
        Assert.Equal(0.2m, (await store.GetAsync(Gauge.KeyOf("b")))!.Rate);
        Assert.Equal(Plain(Wallet), Plain((await store.GetAsync(Purse.KeyOf(1)))!.Wallet));
    }

    [Fact]
    public async Task A_receiver_that_rejects_unknown_members_accepts_a_discriminator()
    {
        await using var host = await StartAsync<Weighed>();

        Assert.Equal(new(3), await host.Invoke<Weighed>("a/echo", new Parcel(3)));
    }

    [Fact]
    public async Task An_undeclared_subtype_is_refused_also_for_a_parameter_of_its_own_type()
    {
        await using var host = await StartAsync<Pallet>();

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await host.Invoke<Pallet>("a/echo", new Pallet(3, 2))
        );

        Assert.Contains("[JsonDerivedType(typeof(Pallet)", refusal.Message);
    }

    [Fact]
    public async Task A_trigger_receives_the_parts_of_a_key_unescaped()
    {
        var seen = new List<string>();
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "a/changed",
                (string id) => seen.Add(id),
                f => f.OnSet("gauge_{id}")
            )
        );

        await host.Store("a").SaveAsync(new Gauge { Id = "a_b" });
        await host.RunUntilIdleAsync();

        Assert.Equal(["a_b"], seen);
    }

    private static T ProxyOf<T>(Action<T> fill)
    {
        var type = AssemblyBuilder
            .DefineDynamicAssembly(new("Proxies"), AssemblyBuilderAccess.Run)
            .DefineDynamicModule("Proxies")
            .DefineType("Proxy", TypeAttributes.Public, typeof(T))
            .CreateType();
        var proxy = (T)Activator.CreateInstance(type)!;
        fill(proxy);
        return proxy;
    }

    private static string Plain<T>(T value) =>
        JsonSerializer.Serialize(value, JsonSerializerOptions.Web);

    private static JsonTypeInfo<T>[] TypesOf<T>() =>
        [
            (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T)),
            (JsonTypeInfo<T>)ModelJson.Default.GetTypeInfo(typeof(T))!,
        ];

    private static async Task<WaverlessTestHost> StartAsync<T>() =>
        await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/echo", (T value) => value, f => f.Rpc().OnMessage())
                .AddWorkflow(
                    "a/flow",
                    (WorkflowContext flow, T value) => flow.Call<T>("a/echo", value)
                )
        );

    private static async Task<T> ReadAsync<T>(string json, JsonTypeInfo<T> type)
    {
        await using var host = await WaverlessTestHost.StartAsync(_ => { });
        await host.Store("a").SetTextAsync("key", json);
        return (await host.Store("a").GetJsonAsync("key", type))!;
    }

    private static async Task SendAsync<T>(T value, Func<T, object> show)
    {
        await using var host = await StartAsync<T>();
        foreach (var type in TypesOf<T>())
        {
            Assert.Equal(
                show(JsonSerializer.Deserialize(Plain(value), type)!),
                show(await ReadAsync(Plain(value), type))
            );

            foreach (var send in ChannelsOf(host, value, type))
            {
                Assert.Equal(show(value), show((await send())!));
            }
        }
    }

    private static Func<Task<T?>>[] ChannelsOf<T>(
        WaverlessTestHost host,
        T value,
        JsonTypeInfo<T> type
    )
    {
        var store = host.Store("a");
        var jobs = host.Services.GetRequiredService<IJobs>();
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        return
        [
            () => host.Invoke<T>("a/echo", value),
            async () =>
                await host
                    .Services.GetRequiredService<IFunctionInvoker>()
                    .CallAsync("a/echo", value, type, type),
            async () =>
            {
                await store.SetJsonAsync("key", value, type);
                return await store.GetJsonAsync("key", type);
            },
            async () =>
            {
                await store.CommitAsync(new KvBatch().SetJson("batch", value, type));
                return await store.GetJsonAsync("batch", type);
            },
            async () =>
            {
                await store.EnqueueJsonAsync("a/echo", value, type);
                await host.RunUntilIdleAsync();
                return host.Messages[^1].Read<T>();
            },
            async () =>
            {
                var id = await jobs.EnqueueJsonAsync("a/echo", value, type);
                return (await jobs.WaitAsync(id))!.Result!.Value.ReadJson(type);
            },
            async () =>
            {
                var id = await workflows.StartAsync("a/flow", value, type);
                return (await workflows.WaitAsync("a/flow", id))!.Result!.Value.ReadJson(type);
            },
        ];
    }
}
