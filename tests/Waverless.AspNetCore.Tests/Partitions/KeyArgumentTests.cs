using System.Security.Claims;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Partitions;

public sealed record ShopParcel(ShopOrder To);

[JsonDerivedType(typeof(ShopRefund), "refund")]
public abstract record ShopCommand;

public sealed record ShopRefund(int Shop) : ShopCommand;

public sealed class KeyArgumentTests
{
    [Fact]
    public async Task A_value_that_differs_from_the_key_is_refused()
    {
        static Action<FunctionBuilder> Key(string name = "shop") =>
            f =>
                f.Post()
                    .PartitionBy(name, header: "X-Shop")
                    .WithMetadata(new RequireAntiforgeryTokenAttribute(false));
        await using var node = await WebNode.StartAsync(
            w =>
                w.ConfigureApp("a", app => app.Partitions(2))
                    .AddFunction("a/body", (ShopOrder order) => order.Shop, Key())
                    .AddFunction("a/nested", (ShopParcel parcel) => parcel.To.Shop, Key("to.shop"))
                    .AddFunction(
                        "a/subtype",
                        (ShopCommand command) => ((ShopRefund)command).Shop,
                        Key()
                    )
                    .AddFunction("a/query", ([FromQuery] int shop) => shop, Key())
                    .AddFunction("a/form", ([FromForm] ShopOrder order) => order.Shop, Key())
                    .AddFunction(
                        "a/route",
                        (int shop) => shop,
                        f => f.Post("r/{shop}").PartitionBy("shop", header: "X-Shop")
                    )
                    .AddFunction(
                        "a/claim",
                        (ShopOrder order) => order.Shop,
                        f => f.Post().PartitionBy("shop", claim: "tid")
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
        node.Client.DefaultRequestHeaders.Add("X-Shop", "7");
        async Task<string> PostAsync(string path, string? body = null)
        {
            var type = path == "form" ? "application/x-www-form-urlencoded" : "application/json";
            using var content = body is null ? null : new StringContent(body, null, type);
            using var response = await node.Client.PostAsync($"/a/{path}", content);
            return response.IsSuccessStatusCode
                ? await response.Content.ReadAsStringAsync()
                : $"{(int)response.StatusCode}";
        }

        Assert.Equal("7", await PostAsync("body", """{"shop":7}"""));
        Assert.Equal("400", await PostAsync("body", """{"shop":8}"""));
        Assert.Equal("400", await PostAsync("nested", """{"to":{"shop":8}}"""));
        Assert.Equal("400", await PostAsync("query?shop=8"));
        Assert.Equal("400", await PostAsync("r/8"));
        Assert.Equal("400", await PostAsync("form", "shop=8"));
        Assert.Equal("403", await PostAsync("claim", """{"shop":8}"""));
        Assert.Equal("7", await PostAsync("subtype", """{"$type":"refund","shop":7}"""));
        Assert.Equal("400", await PostAsync("subtype", """{"$type":"refund","shop":8}"""));
        Assert.Equal("7", await PostAsync("body", "{}"));
        Assert.Equal("400", await PostAsync("body", """{"shop":0}"""));
        Assert.Equal("400", await PostAsync("form", "shop=0"));
    }
}
