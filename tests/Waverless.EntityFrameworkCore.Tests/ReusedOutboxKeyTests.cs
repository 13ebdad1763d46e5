using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Workflows;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

[ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
public sealed class ReusedOutboxKeyTests(Databases databases)
{
    public static TheoryData<string> All => HostSendTests.All;

    [FullRunTheory, MemberData(nameof(All))]
    public async Task Another_payload_in_the_outbox_becomes_a_dead_letter_and_blocks_nothing(
        string provider
    )
    {
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddWorkflow(
                    "shop/flow",
                    (WorkflowContext flow, string text) => flow.Call("shop/note", $"flow {text}")
                )
        );
        var store = shop.Get<IServiceProvider>().GetRequiredKeyedService<IKvStore>("shop");

        foreach (var (key, text) in new[] { ("a", "1"), ("a", "2"), ("a", "1"), ("b", "3") })
        {
            await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
            await store.EnqueueTextAsync("note", text, new() { IdempotencyKey = key }, Ct);
            await shop.Get<IWorkflows>()
                .StartAsync("shop/flow", text, new WorkflowOptions { Id = key }, Ct);
            await transaction.CommitAsync(Ct);
        }

        await shop.Database.ExpectAsync("1", "3", "flow 1", "flow 3");
        var page = await Eventually.ReadAsync(
            async () => await shop.Get<IDeadLetters>().ListAsync(new(), Ct),
            found => found.Letters.Count >= 2
        );
        Assert.Equal(["flow", "note"], page.Letters.Select(one => one.Function.Function).Order());
    }
}
