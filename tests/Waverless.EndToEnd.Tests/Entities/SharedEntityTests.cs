using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

public sealed class SharedEntityTests
{
    [Fact]
    public async Task An_app_reads_entities_shared_by_another_app()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless
                .AddFunction("shop/open", () => "yes")
                .Share("shop", "item_{}_{}", with: "guest", KeyOperations.Get)
                .AddFunction(
                    "guest/price",
                    static async (FunctionContext context) =>
                    {
                        var item = await context.GetAsync(Item.KeyOf("a b", 7).In("shop"));
                        return item?.Price;
                    },
                    f => f.Get().Reads("@shop/item_{}_{}")
                )
        );
        await host.Store("shop").SaveAsync(new Item("a b", 7, Group: null, Price: 2.5m));

        var functions = host.Services.GetRequiredService<IFunctionInvoker>();
        var result = await functions.InvokeAsync(
            new InvocationRequest("guest/price"),
            TestContext.Current.CancellationToken
        );

        Assert.Equal("2.5", result.Text);
    }
}
