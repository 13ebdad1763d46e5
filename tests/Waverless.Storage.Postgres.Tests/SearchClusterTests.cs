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

    [FullRunFact]
    public async Task A_new_host_resumes_a_bulk_operation_and_finds_its_results()
    {
        const int Total = BulkActions.BatchItemsMax + 5;
        var database = SharedServer.NewSchema();
        var search = new WorkflowSearch { Tags = ["t"], Limit = Total };
        BulkOperation operation;
        await using (
            var first = await PostgresHost.StartAsync(database, app => Add(app).AddSearchIndex())
        )
        {
            var flows = first.Services.GetRequiredService<IWorkflows>();
            var options = new WorkflowOptions { Tags = ["t"], Delay = TimeSpan.FromDays(1) };
            await Task.WhenAll(
                Enumerable
                    .Range(0, Total)
                    .Select(async n => await flows.StartAsync("desk/flow", n, options))
            );
            await FindAllAsync(first.Services, search);
            var bulk = first.Services.GetRequiredService<BulkActions>();
            operation = await bulk.PrepareAsync(search, BulkAction.Terminate);
            Assert.False((await bulk.RunBatchAsync(operation.Id, default)).IsComplete);
        }

        await using var second = await PostgresHost.StartAsync(
            database,
            app => Add(app).AddSearchIndex()
        );
        var resumed = second.Services.GetRequiredService<IBulkActions>();

        Assert.Equal(operation.Id, Assert.Single(await resumed.ListAsync()).Id);
        Assert.Equal(Total, (await resumed.RunAsync(operation.Id)).Changed);
        await FindAllAsync(second.Services, search with { State = WorkflowState.Terminated });

        static Task FindAllAsync(IServiceProvider services, WorkflowSearch wanted) =>
            Eventually.HoldsAsync(async () =>
                await services.GetRequiredService<IWorkSearch>().ListWorkflowsAsync(wanted)
                    is { Workflows.Count: Total }
            );
    }

    private static IWaverlessBuilder Add(IWaverlessBuilder waverless) =>
        waverless
            .ConfigureApp("desk", app => app.Partitions(16))
            .AddWorkflow<int>("desk/flow", (_, _) => Task.CompletedTask);
}
