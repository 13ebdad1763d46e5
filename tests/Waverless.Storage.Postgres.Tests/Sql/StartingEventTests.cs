using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Storage.Postgres.EntityFramework;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Sql;

public sealed class StartingEventTests
{
    [FullRunFact]
    public async Task Events_with_a_start_in_a_host_transaction_each_reach_a_run()
    {
        using var shop = new Shop();
        var seen = new ConcurrentQueue<int>();
        await using var host = await PostgresHost.StartAsync(w =>
        {
            shop.Configure(w);
            w.AddFunction("desk/note", (int item) => seen.Enqueue(item), f => f.OnMessage())
                .AddWorkflow(
                    "desk/flow",
                    async (WorkflowContext flow, int _) =>
                    {
                        await flow.Call("note", await flow.WaitForEvent<int>("item"));
                    }
                );
        });
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await using var connection = new NpgsqlConnection(shop.Database);
        await connection.OpenAsync();

        for (var item = 0; item < 15; item += 3)
        {
            await using var sql = await connection.BeginTransactionAsync();
            var joined = workflows.InTransaction(sql);
            await joined.StartAsync(
                "desk/flow",
                0,
                new WorkflowOptions { Id = "1", RestartIfEnded = true }
            );
            await joined.RaiseEventAsync("desk/flow", "1", "item", item);
            await joined.RaiseEventAsync("desk/flow", "1", "item", item + 1);
            await joined.StartOrRaiseAsync("desk/flow", "1", 0, "item", item + 2);
            await (item < 12 ? sql.CommitAsync() : sql.RollbackAsync());
        }

        Assert.Equal(WorkflowState.Succeeded, (await workflows.WaitAsync("desk/flow", "1"))?.State);
        Assert.Equal(Enumerable.Range(0, 12), seen);
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task Another_host_finds_the_new_run_directly_after_the_commit()
    {
        using var shop = new Shop();
        Task<PostgresHost> StartAsync() =>
            PostgresHost.StartAsync(w =>
            {
                shop.Configure(w);
                w.AddWorkflow(
                    "desk/flow",
                    (WorkflowContext flow, int _) => flow.WaitForEvent<int>("item")
                );
            });
        await using var first = await StartAsync();
        await using var second = await StartAsync();
        await Eventually.HoldsAsync(() =>
            second.Shards > 64 && first.Shards + second.Shards == 256
        );
        var sender = first.Services.GetRequiredService<IWorkflows>();
        var reader = second.Services.GetRequiredService<IWorkflows>();
        await using var connection = new NpgsqlConnection(shop.Database);
        await connection.OpenAsync();

        for (var item = 0; item < 30; item++)
        {
            var id = $"{item % 10}";
            await using var sql = await connection.BeginTransactionAsync();
            await sender.InTransaction(sql).StartOrRaiseAsync("desk/flow", id, 0, "item", item);
            await sql.CommitAsync();

            Assert.Equal($"{item}", (await reader.WaitAsync("desk/flow", id))?.Result?.Text);
        }
    }
}
