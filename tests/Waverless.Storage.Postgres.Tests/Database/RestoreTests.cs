using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Registry;
using Waverless.Storage.Postgres.Transfer;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Hosts on a database that was restored from a backup.</summary>
[ExpectsLog(LogId.DatabaseRestored, LogId.TriggersPaused)]
public sealed class RestoreTests
{
    private readonly ConcurrentQueue<string> _mails = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restored_dump_rejects_old_revisions_and_pauses_triggers(bool isInPlace)
    {
        var (name, database) = await SharedServer.NewDatabaseAsync();
        var scan = new KvScan { Range = KvRange.Prefix("", limit: 1) };
        string dump;
        Revision lost;
        await using (var host = await StartAsync(database))
        {
            // The message stays in the dump, because only this node is paused.
            await host.Node.Triggers.PauseAsync(Ct);
            await host.Store("shop").SetTextAsync("doc", "a", Ct);
            await host.Store("shop").SetTextAsync("other", "a", Ct);
            await host.TextOfAsync("shop/order");
            scan = scan with
            {
                Continuation = (await host.Store("shop").ScanAsync(scan, Ct)).Continuation,
            };
            dump = SharedServer.Server.Dump(name);
            lost = (await host.Store("shop").SetTextAsync("doc", "b", Ct)).Revision;
        }

        (name, database) = isInPlace ? (name, database) : await SharedServer.NewDatabaseAsync();
        SharedServer.Server.Restore(dump, name);
        await using (var host = await StartAsync(database))
        {
            var store = host.Store("shop");
            Assert.Equal("a", await store.GetTextAsync("doc", Ct));
            Assert.True(
                (await store.SetTextAsync("doc", "c", Ct)).Revision.Number > lost.Number + 1
            );
            var stale = await store.CommitAsync(
                new KvBatch().RequireRevision("doc", lost.Number).Set("doc", "d"u8),
                Ct
            );
            Assert.Equal(CommitStatus.ConditionFailed, stale.Status);
            var watch = await Assert.ThrowsAsync<StorageException>(async () =>
                await store.WatchAsync(lost, 0, Ct).FirstAsync(Ct)
            );
            Assert.Equal(StorageError.ForeignRevision, watch.Error);
            await Assert.ThrowsAsync<StorageException>(async () => await store.ScanAsync(scan, Ct));
            Assert.True(host.Node.Triggers.ArePaused);
        }

        await using (var host = await StartAsync(database))
        {
            Assert.True(host.Node.Triggers.ArePaused);
            Assert.Empty(_mails);
            await host.Services.GetRequiredService<ITriggerSwitch>().ResumeAsync(Ct);
            await Eventually.HoldsAsync(() => !_mails.IsEmpty);
        }

        await using var last = await StartAsync(database);
        Assert.False(last.Node.Triggers.ArePaused);
        Assert.Equal("c", await last.Store("shop").GetTextAsync("doc", Ct));
    }

    [Fact]
    public async Task Marking_a_database_as_restored_starts_a_new_incarnation_and_pauses_triggers()
    {
        var database = SharedServer.NewSchema();
        var empty = await Assert.ThrowsAsync<StorageException>(() =>
            WaverlessPostgres.MarkRestoredAsync(database, Ct)
        );
        Assert.Contains("has no cluster", empty.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<StorageException>(() =>
            WaverlessPostgres.MarkRestoredAsync("nonsense", Ct)
        );
        Revision before;
        await using (var host = await StartAsync(database))
        {
            before = (await host.Store("shop").SetTextAsync("doc", "a", Ct)).Revision;
            var inUse = await Assert.ThrowsAsync<StorageException>(() =>
                WaverlessPostgres.MarkRestoredAsync(database, Ct)
            );
            Assert.Contains("Stop them first", inUse.Message, StringComparison.Ordinal);
        }

        await WaverlessPostgres.MarkRestoredAsync(database, Ct);
        await using var next = await StartAsync(database);
        var after = (await next.Store("shop").SetTextAsync("doc", "b", Ct)).Revision;
        Assert.True(after.Number > before.Number + 2 && after.Incarnation > before.Incarnation);
        Assert.True(next.Node.Triggers.ArePaused);
    }

    [FullRunFact]
    [ExpectsLog(LogId.Evicted, LogId.DatabaseUnreachable, LogId.CatalogUnreachable)]
    public async Task A_host_running_during_a_restore_fails_liveness_and_a_new_host_can_start()
    {
        var (name, database) = await SharedServer.NewDatabaseAsync();
        await using var running = await StartAsync(database);
        await running.Store("shop").SetTextAsync("doc", "a", Ct);
        var dump = SharedServer.Server.Dump(name);
        await running.Store("shop").SetTextAsync("doc", "b", Ct);

        // The restore can be the victim of a deadlock with a lease renewal.
        await Eventually.HoldsAsync(() =>
            Record.Exception(() => SharedServer.Server.Restore(dump, name)) is null
        );
        Assert.Contains(
            "restored from a backup",
            await PeerTests.WaitUntilNotLiveAsync(running),
            StringComparison.Ordinal
        );
        await using var next = await StartAsync(database);
        Assert.Equal("a", await next.Store("shop").GetTextAsync("doc", Ct));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_staged_commit_survives_a_restore_and_a_detach(bool isDetached)
    {
        var (name, database) = await SharedServer.NewDatabaseAsync();
        await using (var host = await StartAsync(database))
        {
            await host.Store("shop").SetTextAsync("doc", "a", Ct);
        }

        var commit = new Commit();
        commit.Put("doc"u8, "staged"u8);
        await SqlDatabase.RunAsync(
            database,
            $"INSERT INTO wv_log SELECT -id, 1, decode('{Convert.ToHexString(commit.Encoded.ToArray())}', "
                + "'hex') FROM wv_partition WHERE app = 'shop'"
        );
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            if (isDetached)
            {
                await WaverlessPostgres.DetachAsync(database, folder.FullName, Ct);
            }
            else
            {
                SharedServer.Server.Restore(SharedServer.Server.Dump(name), name);
            }

            await using var next = await (
                isDetached ? PostgresHost.StartSingleAsync(folder.FullName) : StartAsync(database)
            );
            Assert.Equal("staged", await next.Store("shop").GetTextAsync("doc", Ct));
            Assert.Equal(0, await SqlDatabase.CountAsync(database, "wv_log WHERE partition < 0"));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Rewriting_the_tables_is_not_detected_as_a_restore()
    {
        var database = SharedServer.NewSchema();
        await (await StartAsync(database)).DisposeAsync();
        await SqlDatabase.RunAsync(database, "UPDATE wv_record SET value = value");
        await SqlDatabase.RunAsync(database, "VACUUM FULL FREEZE wv_record, wv_cluster");
        await using var host = await StartAsync(database);
        Assert.False(host.Node.Triggers.ArePaused);
    }

    [Theory]
    [InlineData(1, 2, 3, 4, false, "unchanged")]
    [InlineData(9, 2, 3, 4, false, "pg_upgrade")]
    [InlineData(0, 2, 3, 9, false, "the system is unknown, and the table was rewritten")]
    [InlineData(9, 2, 3, 9, true, "a new server has assigned the same object ids")]
    [InlineData(1, 2, 9, 9, true, "restored in place")]
    [InlineData(1, 9, 3, 4, true, "created from a template")]
    public void IsCopied_distinguishes_a_copied_database_from_the_original(
        long system,
        long database,
        long table,
        long row,
        bool isCopy,
        string how
    ) =>
        Assert.True(
            isCopy
                == new Origin(1, 2, 3, 4, 0, 0).IsCopied(new(system, database, table, row, 0, 0)),
            how
        );

    private Task<PostgresHost> StartAsync(string database) =>
        PostgresHost.StartAsync(
            database,
            w =>
                w.AddFunction(
                        "shop/order",
                        (FunctionContext context) =>
                            context.EnqueueTextAsync("shop/mail", "invoice"),
                        f => f.Post().Sends("shop/mail")
                    )
                    .AddFunction("shop/mail", (string id) => _mails.Enqueue(id), f => f.OnMessage())
        );
}
