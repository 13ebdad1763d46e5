using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

public sealed class IdempotencyRecordTests
{
    [Theory]
    [InlineData("shop")]
    [InlineData("mail")]
    public void The_record_of_a_message_is_deleted_in_a_partition_without_other_deadlines(
        string sender
    )
    {
        var sim = new Sim();
        sim.Settings = sim.Settings with { IdempotencyRetention = TimeSpan.FromSeconds(60) };
        sim.App("shop").Function("idle", f => f.Post(), _ => Task.CompletedTask);
        sim.App("mail").Function("send", f => f.OnMessage(), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await sim.DelayAsync(1_000);

            await node.Store(sender)
                .CommitAsync(new KvBatch().Enqueue("mail/send", "x"u8, idempotencyKey: "one"));

            await sim.DelayAsync(50_000);
            Assert.Single(await DeadlinesAsync(node));
            await sim.DelayAsync(20_000);
            Assert.Empty(await DeadlinesAsync(node));
        });
    }

    private static ValueTask<IReadOnlyList<ExpiringKey>> DeadlinesAsync(SimNode node) =>
        node.Engine.ReadExpiringAsync(new PartitionId("mail", 0), 0, long.MaxValue, 10, default);
}
