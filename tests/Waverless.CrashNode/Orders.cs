using Waverless.Hosting;
using Waverless.Runtime;

namespace Waverless.CrashNode;

/// <summary>Orders on a hot key. The job of each order acts outside the store: it prints a line.</summary>
internal static class Orders
{
    public static void AddTo(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction(
                "orders/place",
                PlaceAsync,
                f => f.Post().Reads("last").Writes("last").Writes("placed_{}").Sends("ship")
            )
            .AddFunction("orders/ship", ShipAsync, f => f.OnMessage().Writes("shipped_{}"))
            .AddFunction(
                "orders/audit",
                AuditAsync,
                f => f.Get().Reads("placed_{}").Reads("shipped_{}")
            );

    private static async Task PlaceAsync(FunctionContext context)
    {
        var id = await context.ReadTextAsync();
        var previous = await context.GetTextAsync("last") ?? "";
        await context.SetTextAsync("last", id);
        await context.SetTextAsync($"placed_{id}", previous);
        await context.EnqueueTextJobAsync("ship", id);
    }

    private static async Task ShipAsync(string id, FunctionContext context)
    {
        Console.WriteLine($"shipped order {id}.");
        await context.SetTextAsync($"shipped_{id}", "1");
    }

    private static async Task<string> AuditAsync(FunctionContext context) =>
        $"{await Marks.ListAsync(context, "placed_")};{await Marks.ListAsync(context, "shipped_")}";
}
