using Waverless.Events;
using Waverless.Simulation;
using Waverless.Workflows;
using static Waverless.Workflows.KeyedShop;

namespace Waverless.Kv.Messages;

[ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
public sealed class UnreadableKeyTests
{
    [Theory]
    [InlineData("not json", null)]
    [InlineData("{}", null)]
    [InlineData("""{"tenant":""}""", null)]
    [InlineData("""{"tenant":""}""", "a")]
    public void The_message_becomes_a_dead_letter_and_its_batch_is_committed(
        string text,
        string? key
    )
    {
        var (app, handled) = (new KeyedShop(), 0);
        app.Definition.Function("handle", f => f.OnDeadLetter(), _ => Task.FromResult(++handled));
        Run(
            async shop =>
            {
                var payload = System.Text.Encoding.UTF8.GetBytes(text);
                var options = new MessageOptions { PartitionKey = key, FairnessKey = "acme" };
                await shop.Store.CommitAsync(
                    new KvBatch()
                        .Enqueue("declared", Of("a"))
                        .Enqueue("declared", payload, options)
                        .Enqueue("declared", Of("b"))
                );
                var letter = Assert.Single(await LettersAsync(shop));
                Assert.Equal(payload, letter.Record.Payload.ToArray());
                Assert.Equal(
                    (ErrorClass.BadPayload, "acme", 1),
                    (letter.Error, letter.Record.FairnessKey, handled)
                );
                Assert.Contains(
                    "The partition key 'tenant' of 'shop/declared'",
                    letter.Record.LastError
                );

                Assert.True(await shop.Node.Node.DeadLetters.ReplayAsync(letter.Id));
                Assert.Equal(ErrorClass.BadPayload, Assert.Single(await LettersAsync(shop)).Error);
                Assert.Equal("1,1,", await shop.ReadAsync("n_a", "n_b", "total"));
            },
            app
        );
    }

    [FullRunFact]
    public void A_replay_runs_with_the_key_that_a_new_version_reads() =>
        Run(async shop =>
        {
            await shop.Store.CommitAsync(
                new KvBatch()
                    .Enqueue("declared", """{"org":"a"}"""u8)
                    .Enqueue("declared", """{"org":"b"}"""u8)
            );
            await LettersAsync(shop);
            shop.Node.Crash();
            shop.Definition.With("declared", f => f with { PartitionBy = new("org") });
            shop.Node = await shop.Sim.BootAsync();

            Assert.Equal(2, (await LettersAsync(shop)).Count);
            await shop.Node.Node.DeadLetters.ReplayAllAsync(new() { App = "shop" });
            Assert.Equal("1,1", await shop.ReadAsync("n_a", "n_b"));
        });

    [Fact]
    public void An_idempotency_key_drops_only_a_repetition_of_the_same_payload()
    {
        var app = new KeyedShop();
        app.Definition.Function(
                "many",
                f => f.OnMessage().Batch(10, TimeSpan.FromMilliseconds(50)),
                _ => Task.CompletedTask
            )
            .With("many", f => f with { PartitionBy = new("tenant") });
        Run(
            async shop =>
            {
                var options = new MessageOptions
                {
                    IdempotencyKey = new('k', MessageLimits.KeyBytesMax),
                    OrderingKey = "o",
                };
                foreach (var payload in "xyx"u8.ToArray())
                {
                    await shop.Store.CommitAsync(new KvBatch().Enqueue("many", [payload], options));
                }

                Assert.Equal(2, (await LettersAsync(shop)).Count);
            },
            app
        );
    }

    [Fact]
    public void A_single_send_and_a_contradicting_key_are_rejected() =>
        Run(async shop =>
        {
            var single = await shop.Store.EnqueueTextAsync("declared", "not json").OrRefusalAsync();
            var both = await shop.Store.CommitAsync(
                new KvBatch().Enqueue(
                    "declared",
                    Of("a"),
                    new MessageOptions { PartitionKey = "b" }
                )
            );

            Assert.Equal(CommitRejection.NotDeliverable, single.Rejection);
            Assert.Equal(CommitRejection.NotDeliverable, both.Rejection);
            Assert.Empty(await LettersAsync(shop));
        });

    private static async Task<IReadOnlyList<DeadLetter>> LettersAsync(KeyedShop shop)
    {
        await shop.Sim.DelayAsync(2_000);
        return (await shop.Node.Node.DeadLetters.ListAsync(new() { App = "shop" })).Letters;
    }
}
