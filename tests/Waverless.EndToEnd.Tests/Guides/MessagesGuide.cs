using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Guides;

/// <summary>The code of docs/guides/messages.md.</summary>
public sealed class MessagesGuide
{
    [Fact]
    public async Task Messages_commit_with_data()
    {
        await using var host = await GuideHost.BuildAsync(builder =>
        {
            builder.Services.AddWaverless(waverless => waverless.UseMemory());
            builder.Services.AddWaverless(waverless =>
                waverless
                    .UseDefaults("1.3")
                    .AddFunction(
                        "shop/order",
                        PlaceOrderAsync,
                        f => f.Post().Writes("order_{}").Sends("mail/send")
                    )
                    .AddFunction("mail/send", SendMailAsync, f => f.OnMessage().Writes("sent_{}"))
            );
        });
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        var order = "1"u8.ToArray();
        var result = await invoker.InvokeAsync(
            new InvocationRequest("shop/order", Payload.From(order))
        );
        Assert.Equal(InvocationStatus.Completed, result.Status);
        Assert.Equal("1", await host.TextAsync("mail", "sent_1"));

        var (store, id) = (host.Store("shop"), 2);
        order = "2"u8.ToArray();

        // In host code: the key and the message are committed together.
        await store
            .CommitAsync(
                new KvBatch()
                    .Set($"order_{id}", order)
                    .Enqueue(
                        "mail/send",
                        order,
                        new MessageOptions { IdempotencyKey = $"mail-{id}" }
                    )
            )
            .EnsureCommittedAsync();

        Assert.Equal("2", await host.TextAsync("mail", "sent_2"));
    }

    // In a function: committed together with the function's writes.
    static async Task PlaceOrderAsync(FunctionContext context, byte[] order)
    {
        await context.SetAsync("order_1", order);
        await context.EnqueueAsync("mail/send", order);
    }

    private static ValueTask SendMailAsync(FunctionContext context, byte[] order) =>
        context.SetAsync($"sent_{(char)order[0]}", order);
}
