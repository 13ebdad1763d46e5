using System.Net.Http.Json;
using System.Security.Claims;
using System.Threading.Channels;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Partitions;

[Entity("row_{Shop}_{Id}", PartitionBy = nameof(Shop))]
public sealed partial record ShopRow(int Shop, int Id);

public sealed record ShopOrder(int Shop);

public sealed record ShopDraft<T>(T Shop);

public readonly record struct ShopNumber(int Value);

public sealed record ShopFilter([FromQuery(Name = "g")] int Shop);

public sealed class TenantKeyTests
{
    private const string Json = "application/json";
    private const string Form = "application/x-www-form-urlencoded";

    [FullRunFact]
    public async Task A_claim_fills_values_with_its_name_and_no_other_value_arrives()
    {
        static void Key(FunctionBuilder f) =>
            f.Post()
                .PartitionBy("shop", claim: "tid")
                .WithMetadata(new RequireAntiforgeryTokenAttribute(false));
        var seen = Channel.CreateUnbounded<int>();
        await using var node = await WebNode.StartAsync(
            w =>
                w.AddFunction(
                        "a/route",
                        (int shop) => shop,
                        f => f.Post("r/{shop}").PartitionBy("shop", claim: "tid")
                    )
                    .AddFunction("a/alias", ([FromQuery(Name = "s")] int shop) => shop, Key)
                    .AddFunction("a/header", ([FromHeader] int shop) => shop, Key)
                    .AddFunction("a/group", ([AsParameters] ShopFilter order) => order.Shop, Key)
                    .AddFunction("a/field", ([FromForm] int shop) => shop, Key)
                    .AddFunction("a/model", ([FromForm] ShopOrder order) => order.Shop, Key)
                    .AddFunction(
                        "a/job",
                        (ShopOrder order) => seen.Writer.TryWrite(order.Shop),
                        Key
                    )
                    .AddWorkflow(
                        "a/flow",
                        (WorkflowContext _, ShopOrder order) =>
                            Task.FromResult(seen.Writer.TryWrite(order.Shop)),
                        Key
                    ),
            host: app =>
                app.Use(
                    (context, next) =>
                    {
                        context.User = new(
                            new ClaimsIdentity([new("tid", "7"), new("sub", "u")], "test")
                        );
                        return next(context);
                    }
                )
        );
        async Task<string> PostAsync(string path, string? body = null, string type = Json)
        {
            using var content = body is null ? null : new StringContent(body, null, type);
            using var response = await node.Client.PostAsync($"/a/{path}", content);
            return (int)response.StatusCode == 200
                ? await response.Content.ReadAsStringAsync()
                : $"{(int)response.StatusCode}";
        }

        foreach (
            var (own, other) in new[]
            {
                ("r/07", "r/8"),
                ("r/7", "r/0"),
                ("alias", "alias?s=8"),
                ("group", "group?g=7&G=8"),
            }
        )
        {
            Assert.Equal(("7", "403"), (await PostAsync(own), await PostAsync(other)));
        }

        foreach (var path in new[] { "field", "model" })
        {
            Assert.Equal("7", await PostAsync(path, "x=1", Form));
            Assert.Equal("403", await PostAsync(path, "shop=0", Form));
            Assert.Equal("403", await PostAsync(path, "SHOP=8", Form));
        }

        Assert.Equal("7", await PostAsync("header"));
        node.Client.DefaultRequestHeaders.Add("shop", "8");
        Assert.Equal("403", await PostAsync("header"));
        foreach (var path in new[] { "flow", "job" })
        {
            if (path == "job")
            {
                node.Client.DefaultRequestHeaders.Add("Prefer", "respond-async");
            }

            Assert.Equal("403", await PostAsync(path, """{"shop":8}"""));
            Assert.Equal("403", await PostAsync(path, """{"shop":0}"""));
            Assert.Equal("202", await PostAsync(path, "{}"));
            Assert.Equal(7, await seen.Reader.ReadAsync());
        }

        var described = node
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.SelectMany(one => one.Metadata.OfType<IParameterBindingMetadata>());
        Assert.True(described.First(one => one.Name == "Query s").IsOptional);
    }

    [FullRunFact]
    public async Task A_missing_member_receives_the_key()
    {
        var id = Guid.NewGuid();
        await CheckAsync("7", 7L);
        await CheckAsync("0", 0);
        await CheckAsync($"{id}", id);
        await CheckAsync("7", new ShopNumber(7));

        static async Task CheckAsync<T>(string key, T expected)
        {
            await using var node = await WebNode.StartAsync(w =>
                w.AddFunction(
                    "a/add",
                    (ShopDraft<T> draft) => $"{draft.Shop}",
                    f => f.Post().PartitionBy("shop", header: "X-Shop")
                )
            );
            node.Client.DefaultRequestHeaders.Add("X-Shop", key);
            using var response = await node.Client.PostAsJsonAsync("/a/add", new { });
            Assert.Equal($"{expected}", await response.Content.ReadAsStringAsync());
        }
    }

    [FullRunTheory]
    [InlineData("total", "7")]
    [InlineData("note_{shop}", "007")]
    public async Task A_key_has_the_type_of_the_entities_unless_it_can_be_text(
        string read,
        string key
    )
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                    "a/route",
                    (FunctionContext c) => c.PartitionKey,
                    f => f.Get("r/{shop}").PartitionBy("shop").Reads<ShopRow>().Reads(read)
                )
                .AddFunction("a/given", (FunctionContext c) => c.PartitionKey)
        );
        var invoker = node.Services.GetRequiredService<IFunctionInvoker>();

        Assert.Equal(key, await node.Client.GetStringAsync("/a/r/007"));
        Assert.Equal("all", await node.Client.GetStringAsync("/a/r/all"));
        Assert.Equal(
            key,
            (await invoker.InvokeAsync(new("a/given") { PartitionKey = "007" })).Text
        );
    }

    [FullRunFact]
    public async Task ForKey_finds_timers_under_the_standard_and_the_given_spelling()
    {
        static NamedTimer Daily(string name) =>
            new(name, "tick", FunctionTimer.Every(TimeSpan.FromDays(1)));
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                "a/tick",
                async (FunctionContext c) =>
                {
                    await c.CommitAsync(new Kv.KvBatch().SetTimer(Daily("old")));
                },
                f => f.Rpc().OnMessage().Sends("tick").Reads<ShopRow>()
            )
        );
        var timers = node.Services.GetRequiredKeyedService<ITimers>("a");

        // A forwarded call keeps the spelling that its first node has selected.
        var result = await node
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new("a/tick") { PartitionKey = "007", Hops = 1 });
        Assert.True(result.IsCompleted, result.Error);
        await timers.ForKey("+7").SetAsync(Daily("new"));

        var spelled = timers.ForKey("007");
        Assert.Equal(["007", "7"], (await spelled.ListAsync()).Select(one => one.Scope));
        Assert.NotNull(await spelled.GetAsync("old"));
        await spelled.DeleteAsync("old");
        await spelled.DeleteAsync("new");
        Assert.Empty(await timers.ListAsync());
    }

    [FullRunTheory]
    [InlineData("shop", false)]
    [InlineData("user", true)]
    public async Task A_query_refuses_a_key_with_another_name(string name, bool isRefused)
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                "a/count",
                async (FunctionContext c) =>
                    (
                        await Record.ExceptionAsync(async () =>
                            await c.Query<ShopRow>().CountAsync()
                        )
                    )?.Message
                    ?? "counted",
                f => f.Get($"r/{{{name}}}").PartitionBy(name).Reads<ShopRow>()
            )
        );

        Assert.Contains(
            isRefused ? "Add Where(ShopRow.By.Shop" : "counted",
            await node.Client.GetStringAsync("/a/r/7")
        );
    }
}
