using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Hosting.Entities;

public sealed class EarlierMessageTests
{
    [Fact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Messages_from_before_an_entity_had_a_key_get_it_and_keep_their_order()
    {
        using var folder = new TempFolder();
        var settings = TestNode.Settings(("DataFolder", folder["data"]));
        await using (
            var before = await TestNode.StartAsync(
                w => w.AddFunction("desk/add", () => { }, f => f.OnMessage()),
                settings
            )
        )
        {
            await before.Store("desk").SaveAsync(new Plan(1, 1));
            await before.Node.Triggers.PauseAsync();
            await SendAsync(before, firstId: 0, key: null);
        }

        await using var node = await TestNode.StartAsync(
            w =>
                w.ConfigureApp("desk", app => app.Partitions(4))
                    .AddFunction("desk/add", AddAsync, f => f.OnMessage().Writes<Ticket>()),
            settings
        );
        await SendAsync(node, firstId: 10, key: "a");
        await node.Node.Triggers.ResumeAsync();

        var tickets = node.Store("desk").Query<Ticket>().AcrossPartitions().OrderBy(Ticket.By.Rank);
        await Eventually.HoldsAsync(async () =>
            !node.Node.Layouts.Changes.Any() && await tickets.CountAsync() == 20
        );
        Assert.Equal(
            Enumerable.Range(0, 20),
            await tickets.AllAsync().Select(one => one.Id).ToListAsync()
        );
    }

    private static async Task AddAsync(Ticket ticket, FunctionContext context) =>
        await context.SaveAsync(
            ticket with
            {
                Rank = (int)await context.Query<Ticket>().CountAsync(),
            }
        );

    private static async Task SendAsync(TestNode node, int firstId, string? key)
    {
        var batch = new KvBatch();
        foreach (var id in Enumerable.Range(firstId, 10))
        {
            batch.Enqueue(
                "add",
                JsonSerializer.SerializeToUtf8Bytes(new Ticket("a", id, 0)),
                new MessageOptions { OrderingKey = "same", PartitionKey = key }
            );
        }

        Assert.True((await node.Store("desk").CommitAsync(batch)).IsCommitted);
    }
}
