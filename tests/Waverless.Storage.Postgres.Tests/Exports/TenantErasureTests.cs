using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Tenancy;

namespace Waverless.Storage.Postgres.Exports;

[ExpectsLog(Faults.Peers | Faults.Functions, LogId.EventParked, LogId.ImportPaused)]
public sealed class TenantErasureTests
{
    [FullRunFact]
    public async Task No_table_contains_an_erased_tenant_until_another_node_restores_it()
    {
        var database = SharedServer.NewSchema();
        await using var first = await PostgresHost.StartAsync(database, Add);
        var one = new BusyTenants(first.Services);
        var (job, other) = (await one.FillAsync("acme"), await one.FillAsync("globex"));
        await using var second = await PostgresHost.StartAsync(database, Add);
        await Eventually.HoldsAsync(() =>
            second.Shards > 64 && first.Shards + second.Shards == 256
        );
        var two = new BusyTenants(second.Services);
        var lines = await two.ExportAsync("acme");
        await using (var connection = new NpgsqlConnection(database))
        {
            using var scope = TenantScope.Begin("acme");
            await connection.OpenAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            await one.Get<IJobs>().InTransaction(transaction).EnqueueTextAsync("desk/log", "acme");
            await Assert.ThrowsAsync<OperationCanceledException>(() =>
                one.EraseAsync("acme", new InterruptAt(1))
            );
            await transaction.CommitAsync();
        }

        await two.EraseAsync("acme");

        Assert.Equal(
            "",
            string.Join('\n', [.. await one.FindAsync("acme"), .. await two.FindAsync("acme")])
        );
        foreach (var table in new[] { "wv_log", "wv_record", "desk_desk_person" })
        {
            Assert.Equal(
                0,
                await SqlDatabase.CountAsync(database, $"{table} t WHERE t::text ~ 'acme|61636d65'")
            );
        }

        await two.ImportAsync("acme", lines);
        using (TenantScope.BeginAcross())
        {
            await two.Get<IFlowControl>().ResumeAsync(FlowTarget.ForKey("acme"));
        }

        await one.FinishAsync("acme", job);
        await two.FinishAsync("globex", other);
    }

    private static void Add(IWaverlessBuilder waverless) =>
        BusyTenants.Add(waverless).AddEntityTable<DeskPerson>("desk");
}
