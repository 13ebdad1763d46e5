using System.Text.Json.Serialization;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.ReleaseNode.Recording;

/// <summary>The functions that all recordings have.</summary>
internal static class ShopFunctions
{
    public static byte[] Blob { get; } =
    [.. Enumerable.Range(0, 1_500_000).Select(n => (byte)(n % 251))];

    public static void Add(IWaverlessBuilder waverless, string phase)
    {
        waverless.AddFunction(
            "shop/place",
            async (FunctionContext context) =>
            {
                var item = await context.ReadTextAsync();
                await context.SetTextAsync("order", $"{item} in {phase}");
                return $"{item} in {phase}";
            },
            f => f.Post().Writes("order")
        );
        waverless.AddFunction(
            "shop/note",
            async (string text, FunctionContext context) =>
            {
                var before = await context.GetTextAsync($"note_{text}");
                await context.SetTextAsync($"note_{text}", $"{before}ran in {phase}");
                return $"{text} in {phase}";
            },
            f => f.OnMessage().Reads("note_{}").Writes("note_{}")
        );
        waverless.AddFunction(
            "shop/charge",
            (string order) => order,
            f => f.OnMessage().Writes<Booking>()
        );
        waverless.AddWorkflow(
            "shop/deliver",
            async (WorkflowContext flow, Payment payment) =>
            {
                var packed = await flow.Step("pack", () => Task.FromResult(phase));
                await flow.Call("shop/note", "workflow");
                var tip = await flow.WaitForEvent<Payment>("tip");
                var sent = await flow.Step("send", () => Task.FromResult(phase));
                return $"{payment.Sum + tip!.Sum}, packed in {packed}, sent in {sent}";
            }
        );
    }
}

[Entity("booking_{Id}", Json = typeof(ShopJson)), Index(nameof(Room), nameof(Day))]
internal sealed partial record Booking(string Id, string Room, int Day, Payment? Payment = null);

internal sealed record Payment(int Sum);

[JsonSerializable(typeof(Booking))]
internal sealed partial class ShopJson : JsonSerializerContext;
