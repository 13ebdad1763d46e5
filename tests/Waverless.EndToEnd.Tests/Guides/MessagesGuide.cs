using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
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
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddMessagesGuideOrderFunctions().AddMessagesGuideMailFunctions()
        );
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        var order = "1"u8.ToArray();
        var result = await invoker.InvokeAsync(
            new InvocationRequest("shop/order", Payload.From(order))
        );
        Assert.Equal(InvocationStatus.Completed, result.Status);
        Assert.Equal("sent", await host.TextAsync("mail", "mail_1"));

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

        Assert.Equal("sent", await host.TextAsync("mail", "mail_2"));
    }

    [Functions("shop")]
    public static class OrderFunctions
    {
        // The message is committed together with the key.
        [HttpTrigger(HttpVerb.Post), Writes("order_{}"), Sends("mail/send")]
        public static async Task OrderAsync(string id, FunctionContext context)
        {
            await context.SetTextAsync($"order_{id}", "placed");
            await context.EnqueueTextAsync("mail/send", id);
        }
    }

    [Functions("mail")]
    public static class MailFunctions
    {
        [QueueTrigger, Writes("mail_{}")]
        public static ValueTask SendAsync(string id, FunctionContext context) =>
            context.SetTextAsync($"mail_{id}", "sent");
    }
}
