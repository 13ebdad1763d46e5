using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Search;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres;

[ExpectsLog(Faults.Peers)]
public sealed class SearchClusterTests
{
    [FullRunFact]
    public async Task Nodes_with_and_without_the_index_find_all_work()
    {
        var database = SharedServer.NewSchema();
        await using var first = await PostgresHost.StartAsync(
            database,
            app => Add(app).AddSearchIndex()
        );
        await StartAsync(0);
        await using var second = await PostgresHost.StartAsync(database, app => Add(app));
        await Eventually.HoldsAsync(() =>
            second.Shards > 64 && first.Shards + second.Shards == 256
        );
        await StartAsync(20);

        var search = new WorkflowSearch { Tags = ["t"], State = WorkflowState.Succeeded };
        foreach (var host in new[] { first, second })
        {
            var work = host.Services.GetRequiredService<IWorkSearch>();
            await Eventually.HoldsAsync(async () =>
                (await work.ListWorkflowsAsync(search)).Workflows.Count == 40
            );
        }

        var engine = first.Services.GetRequiredService<Waverless.Nodes.Node>().Engine;
        var marks = await Task.WhenAll(
            Enumerable
                .Range(0, 16)
                .Select(number =>
                    SearchIndex.ReadMarkAsync(new(engine, new("desk", number)), default).AsTask()
                )
        );
        Assert.Contains(IndexMark.Complete, marks);

        async Task StartAsync(int from)
        {
            await using var connection = new NpgsqlConnection(database);
            await connection.OpenAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            var flows = first.Services.GetRequiredService<IWorkflows>();
            foreach (var id in Enumerable.Range(from, 20))
            {
                var options = new WorkflowOptions { Id = $"{id}", Tags = ["t"] };
                await (
                    id % 2 == 0 ? flows.InTransaction(transaction) : flows.OutsideTransaction()
                ).StartAsync("desk/flow", id, options);
            }

            await transaction.CommitAsync();
        }
    }

    private static IWaverlessBuilder Add(IWaverlessBuilder waverless) =>
        waverless
            .UseDefaults("1.3")
            .ConfigureApp("desk", app => app.Partitions(16))
            .AddWorkflow<int>("desk/flow", (_, _) => Task.CompletedTask);
}
