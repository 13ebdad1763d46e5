using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Storage.Postgres.EntityFramework;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Sql;

public sealed class TenantOutboxTests
{
    [FullRunFact]
    public async Task One_transaction_sends_work_with_the_same_ids_for_several_tenants()
    {
        using var shop = new Shop();
        var (seen, ids) = (new ConcurrentQueue<string>(), new Dictionary<string, string>());
        void Note(string text, ICurrentTenant tenant) => seen.Enqueue($"{tenant.Id}={text}");
        await using var host = await PostgresHost.StartAsync(w =>
            shop.Configure(
                w.UseTenants(tenants => tenants.Except("plain"))
                    .ConfigureApp("desk", app => app.Partitions(1))
                    .AddFunction("desk/note", Note, f => f.OnMessage())
                    .AddFunction("plain/note", Note, f => f.OnMessage())
                    .AddWorkflow(
                        "desk/flow",
                        async (WorkflowContext flow, string input) =>
                            $"{flow.Id} {input} {await flow.WaitForEvent<string>("go")}"
                    )
            )
        );
        var (jobs, flows) = (
            host.Services.GetRequiredService<IJobs>(),
            host.Services.GetRequiredService<IWorkflows>()
        );
        await using var connection = new NpgsqlConnection(shop.Database);
        await connection.OpenAsync();
        await using var sql = await connection.BeginTransactionAsync();
        var store = host.Services.GetRequiredKeyedService<IKvStore>("desk").InTransaction(sql);

        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await store.EnqueueTextAsync("note", "")
        );
        await store.EnqueueTextAsync(
            "note",
            "c",
            new() { PartitionKey = "c", IdempotencyKey = "1" }
        );
        foreach (var tenant in (string[])["a", "a.b"])
        {
            using var scope = TenantScope.Begin(tenant);
            await Assert.ThrowsAsync<KvWriteException>(async () =>
                await store.EnqueueTextAsync("note", "", new() { PartitionKey = "c" })
            );
            foreach (var target in (string[])["note", "note", "plain/note"])
            {
                await store.EnqueueTextAsync(
                    target,
                    tenant,
                    new() { IdempotencyKey = "1", OrderingKey = "1" }
                );
            }

            ids[tenant] = await jobs.InTransaction(sql)
                .EnqueueTextAsync("desk/note", tenant, new() { OrderingKey = "1" });
            Assert.Equal(
                "1",
                await flows
                    .InTransaction(sql)
                    .StartAsync("desk/flow", tenant, new WorkflowOptions { Id = "1" })
            );
            Assert.True(
                await flows.InTransaction(sql).RaiseEventAsync("desk/flow", "1", "go", tenant)
            );
        }

        await sql.CommitAsync();

        foreach (var (tenant, job) in ids)
        {
            using var scope = TenantScope.Begin(tenant);
            Assert.Null(await jobs.FindAsync(ids.Values.Single(other => other != job)));
            Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(job))?.State);
            Assert.Equal(
                $"\"1 {tenant} {tenant}\"",
                (await flows.WaitAsync("desk/flow", "1"))?.Result?.Text
            );
        }

        await Eventually.HoldsAsync(() => seen.Count >= 7);
        Assert.Equal(
            "a.b=a.b a.b=a.b a.b=a.b a=a a=a a=a c=c",
            string.Join(' ', seen.Order(StringComparer.Ordinal))
        );
    }
}
