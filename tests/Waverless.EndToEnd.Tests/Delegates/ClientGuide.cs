using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Permissions;

namespace Waverless.EndToEnd.Delegates;

// Has a method for each function of ShopFunctions.
[FunctionClient(typeof(ShopFunctions))]
public sealed partial class ShopClient;

[Functions("stamps")]
public static class StampFunctions
{
    [Function]
    public static string Stamp(
        int id,
        [FromHeader(Name = "X-Region")] string? region,
        string prefix = "no."
    ) => $"{prefix} {region}-{id}";

    [Function]
    public static string Torn(int id) =>
        throw new InvalidOperationException($"The stamp {id} is torn.");

    [Function]
    public static string Owner(ClaimsPrincipal user) => user.Identity?.Name ?? "nobody";

    [HttpTrigger("{id}", HttpVerb.Get), RpcTrigger]
    public static FunctionResponse Find(int id) =>
        id < 100 ? FunctionResponse.Text($"stamp {id}") : FunctionResponse.Problem(404, "None.");
}

[FunctionClient(typeof(StampFunctions))]
public sealed partial class StampClient;

[Functions("invoices", Json = typeof(ShopJson))]
public sealed class InvoiceFunctions(StampClient stamps)
{
    [HttpTrigger(HttpVerb.Post), Calls("stamps/stamp")]
    public async Task<string> WriteAsync(Order order) =>
        $"{order.Item}: {await stamps.StampAsync(order.Id, "eu & us")}";

    [HttpTrigger(HttpVerb.Get), Calls("stamps/find")]
    public static async Task<string> FindAsync(int id, StampClient stamps) =>
        (await stamps.FindAsync(id)).Text;

    // Fails, because only host code can call functions for a user.
    [Function]
    public static async Task<string> OwnerAsync(ClaimsPrincipal user, StampClient stamps) =>
        await stamps.For(user).OwnerAsync();
}

/// <summary>Endpoints that call functions with typed clients, as in docs/guides/delegates.md.</summary>
internal static class ClientGuide
{
    public static void Map(WebApplication app)
    {
        app.MapPost(
            "/checkout",
            async (OrderRequest request, ShopClient shop) =>
            {
                var order = await shop.PlaceOrderAsync(request);
                return $"order {order.Id}: {order.Amount}";
            }
        );
        app.MapPost(
            "/orders",
            (OrderRequest request, ShopClient shop) => shop.PlaceOrderAsync(request).ToHttpResult()
        );
        app.MapGet("/torn", (StampClient stamps) => stamps.TornAsync(7).ToHttpResult());
    }
}
