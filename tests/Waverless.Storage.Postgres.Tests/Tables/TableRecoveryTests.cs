using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;
using static Waverless.Storage.Postgres.Tables.TableRig;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>Entity tables become exact again after they have missed commits.</summary>
[ExpectsLog(Faults.Peers)]
public sealed class TableRecoveryTests : IAsyncDisposable
{
    private readonly TableRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [DeepRunFact]
    public async Task A_host_without_the_declaration_erases_rows_and_the_next_owner_catches_up()
    {
        string[] texts = [.. Enumerable.Repeat("", TableStore.RowsMax + 500)];
        await _rig.AddHostAsync();
        await _rig.SaveAsync(texts);
        await _rig.Store.SaveAsync(new Invoice(999, "secret"), ct: Ct);
        await _rig.RestartAsync(Invoices);
        Assert.Equal("secret", (await _rig.ReadAsync()).Trim());

        await _rig.RestartAsync();
        Assert.True((await _rig.Store.EraseAsync(Invoice.KeyOf(999), Ct)).IsCommitted);
        Assert.Equal(new(' ', texts.Length - 2), await _rig.PeekAsync());
        await _rig.SaveAsync("a");
        await _rig.Store.DeleteAsync(Invoice.KeyOf(998), Ct);
        Assert.Equal(
            "True",
            await _rig.SqlAsync("SELECT NOT is_complete AND lag > '0' FROM wv_entity_status")
        );

        await _rig.AddHostAsync(Invoices);
        await _rig.StopOldestAsync();
        Assert.Equal("a" + new string(' ', texts.Length - 3), await _rig.ReadAsync());
    }

    [FullRunFact]
    public async Task A_former_owner_can_neither_write_nor_claim()
    {
        await _rig.AddHostAsync(Invoices);
        await _rig.SaveAsync("a");
        await _rig.RestartAsync();
        await _rig.SaveAsync("b");
        var head = new LogHead(
            new("crm", 0),
            await NumberAsync("id"),
            await NumberAsync("epoch"),
            0,
            0
        );
        var (claim, _) = await Store().ClaimAsync(head);
        await _rig.RestartAsync(Invoices);
        await _rig.CatchUpAsync();

        await Assert.ThrowsAsync<StorageException>(() =>
            Store().WriteAsync(claim, [new(0, [.. "invoice_0"u8])])
        );
        await Assert.ThrowsAsync<StorageException>(() => Store().ClaimAsync(head));
        Assert.Equal("b", await _rig.PeekAsync());

        async Task<long> NumberAsync(string column) =>
            (long)
                (
                    await SqlDatabase.RunAsync(
                        _rig.Database,
                        $"SELECT {column} FROM wv_partition WHERE app = 'crm'"
                    )
                )!;

        TableStore Store() =>
            new(
                (
                    (PostgresCluster)_rig.Host.Services.GetRequiredService<ISharedDatabase>()
                ).Connections!,
                "crm_invoice",
                Ct
            );
    }

    [FullRunFact]
    public async Task A_write_that_the_database_has_lost_is_repeated()
    {
        await _rig.AddHostAsync(Invoices);
        await _rig.SaveAsync("a");
        await _rig.CatchUpAsync();

        await _rig.SqlAsync(
            $"SELECT {TableSchema.AllowWrites}; DELETE FROM crm_invoice; "
                + "UPDATE wv_entity_position SET stamp = stamp - 1, revision = revision - 1"
        );

        Assert.Equal("a", await _rig.ReadAsync());
    }

    [DeepRunFact]
    [Alone]
    public async Task A_locked_table_fails_erasures_but_no_commits_and_catches_up_beyond_its_buffer()
    {
        await _rig.AddHostAsync(Invoices);
        await _rig.SaveAsync("secret");
        await _rig.CatchUpAsync();
        var isReported = false;
        _rig.Host.Node.Health.AttemptFailed += kind =>
            isReported |= kind == PostgresWork.EntityTable;
        await using (var connection = new NpgsqlConnection(_rig.Database))
        {
            await connection.OpenAsync(Ct);
            await using var transaction = await connection.BeginTransactionAsync(Ct);
            await SqlDatabase.RunAsync(transaction, "LOCK crm_invoice IN SHARE MODE");
            await _rig.SaveAsync([
                .. Enumerable.Repeat(new string('x', TableFeed.BytesMax / 32), 48),
            ]);

            var refusal = await Assert.ThrowsAsync<KvWriteException>(async () =>
                await _rig.Store.EraseAsync(Invoice.KeyOf(0), Ct)
            );
            Assert.True(refusal.Message.Contains("'crm_invoice' was not updated"), refusal.Message);
        }

        Assert.True(isReported);
        Assert.Equal(
            string.Join(' ', Enumerable.Repeat('x', 47)),
            await _rig.ReadAsync("left(data->>'text', 1)")
        );
    }

    [DeepRunFact]
    public async Task Each_entity_has_one_row_after_repartitioning_and_moves()
    {
        var tickets = Enumerable.Range(10, 20).Select(n => new Ticket($"t.{n}", 1, "a")).ToList();
        await _rig.AddHostAsync(With(2));
        await _rig.Store.SaveManyAsync(tickets, ct: Ct);
        await CheckAsync("a");

        await _rig.RestartAsync(With(5));
        await Eventually.HoldsAsync(() =>
            _rig.Host.Node.Catalog.Current.Apps["crm"].Partitions.Count == 5
            && !_rig.Host.Node.Layouts.Changes.Any()
        );
        await CheckAsync("a");

        await _rig.AddHostAsync(With(5));
        await _rig.Store.SaveManyAsync(tickets.Select(one => one with { Text = "b" }), ct: Ct);
        await CheckAsync("b");

        async Task CheckAsync(string text) =>
            Assert.Equal(
                string.Join(' ', tickets.Select(one => one.Tenant + text)),
                await _rig.ReadAsync("tenant || (data->>'text')")
            );

        static Action<IWaverlessBuilder> With(int partitions) =>
            w =>
                w.AddEntityTable<Ticket>("crm", "crm_invoice")
                    .ConfigureApp("crm", app => app.Partitions(partitions))
                    .AddFunction(
                        "crm/f",
                        (Ticket ticket) => ticket.Id,
                        f => f.Rpc().PartitionBy("tenant").Writes<Ticket>()
                    );
    }

    [DeepRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Removing_an_app_with_its_data_empties_the_table(bool isDeclared)
    {
        await _rig.AddHostAsync(Invoices);
        var source = AppSource.FromFolder(Path.Combine(AppContext.BaseDirectory, "fn2"));
        await _rig.Host.Services.GetRequiredService<IApps>().DeployAsync("crm", source, Ct);
        await _rig.SaveAsync("a");
        await _rig.CatchUpAsync();
        await _rig.RestartAsync(isDeclared ? Invoices : null);

        Assert.True(
            await _rig
                .Host.Services.GetRequiredService<IApps>()
                .RemoveAsync("crm", AppDataPolicy.Delete, Ct)
        );

        Assert.Equal("", await _rig.PeekAsync());
    }

    [DeepRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.DatabaseRestored, LogId.TriggersPaused)]
    public async Task A_table_follows_a_restored_dump(bool isInDump)
    {
        (var name, _rig.Database) = await SharedServer.NewDatabaseAsync();
        await _rig.AddHostAsync(isInDump ? Invoices : null);
        await _rig.SaveAsync("a");
        var dump = SharedServer.Server.Dump(name);
        await _rig.RestartAsync(Invoices);
        await _rig.SaveAsync("b", "c");
        await _rig.CatchUpAsync();
        await _rig.StopOldestAsync();

        SharedServer.Server.Restore(dump, name);
        await _rig.AddHostAsync(Invoices);

        Assert.Equal("a", await _rig.ReadAsync());
    }
}
