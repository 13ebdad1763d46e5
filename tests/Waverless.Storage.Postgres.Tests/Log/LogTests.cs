using System.Text;
using Npgsql;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.Storage.Postgres.Log;

/// <summary>The statements of the log.</summary>
public sealed class LogTests
{
    private static readonly PartitionId P = new("shop", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_entry_is_stored_only_after_its_predecessor_and_in_its_epoch()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, 0, 2));
        Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, 0, 2));
        Assert.Equal(LogOutcome.HistoryLost, await AppendAsync(log, head, 3, 4));
        Assert.Equal(LogOutcome.HistoryLost, await AppendAsync(log, head, 0, 1));
        Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, 2, 3));
        Assert.True(await log.CheckpointAsync(head, 3, []));
        Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, 3, 5));
        Assert.Equal(
            5UL,
            Assert
                .Single(await log.FindAsync([Cluster.Placement.PartitionOwners.ShardOf(P)], Ct))
                .Revision
        );

        var read = new LogContents();
        Assert.Equal(5UL, (await log.ReadAsync(head, read, Ct)).Revision);
        Assert.Equal(["entry 5"], read.Lines);
        Assert.Equal(LogOutcome.NotOwner, await AppendAsync(log, head, 5, 6));
        Assert.False(await log.CheckpointAsync(head, 5, []));
    }

    [Fact]
    public async Task Entries_of_a_host_that_still_writes_format_1_alternate_with_those_of_format_3()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        Assert.True(await AppendInFormat1Async(0, 1));
        Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, 1, 2));

        // The host's resolver then corrects the revision of the partition, as it does in each format.
        Assert.False(await AppendInFormat1Async(2, 3));
        Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, 1, 2));
        Assert.True(await AppendInFormat1Async(2, 3));
        Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, 3, 4));

        var read = new LogContents();
        Assert.Equal(4UL, (await log.ReadAsync(head, read, Ct)).Revision);
        Assert.Equal(["entry 1", "entry 2", "entry 3", "entry 4"], read.Lines);

        async Task<bool> AppendInFormat1Async(int before, int revision) =>
            await SqlDatabase.RunAsync(
                place.Database,
                $"""
                WITH mine AS (
                    UPDATE wv_partition SET revision = {revision}
                    WHERE id = {head.Id} AND epoch = {head.Epoch} AND revision = {before}
                    RETURNING id
                )
                INSERT INTO wv_log SELECT id, {revision}, '{revision}' FROM mine RETURNING true
                """
            )
                is true;
    }

    [Fact]
    public async Task A_new_owner_waits_for_and_reads_an_entry_of_an_open_transaction()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        await using var connection = new NpgsqlConnection(place.Database);
        await connection.OpenAsync(Ct);
        await using var transaction = await connection.BeginTransactionAsync(Ct);
        await using var batch = new NpgsqlBatch(connection)
        {
            BatchCommands = { new LogEntry(head, 0, 1, "1"u8.ToArray()).ToStatement() },
        };
        await batch.ExecuteNonQueryAsync(Ct);
        var read = new LogContents();
        var claiming = log.ReadAsync(head, read, Ct);
        await SqlDatabase.WaitAsync(
            place.Database,
            $"SELECT count(*) > 0 FROM pg_stat_activity "
                + $"WHERE {connection.ProcessID} = ANY (pg_blocking_pids(pid))"
        );
        await transaction.CommitAsync(Ct);
        Assert.Equal(1UL, (await claiming).Revision);
        Assert.Equal(["entry 1"], read.Lines);
    }

    [Fact]
    public async Task Appending_log_entries_does_not_update_the_partition_row()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        const string Version = "SELECT xmin::text || ctid::text FROM wv_partition";
        var before = await SqlDatabase.RunAsync(place.Database, Version);
        for (var revision = 1UL; revision < 20; revision++)
        {
            Assert.Equal(LogOutcome.Written, await AppendAsync(log, head, revision - 1, revision));
        }

        Assert.Equal(before, await SqlDatabase.RunAsync(place.Database, Version));
    }

    [Fact]
    public async Task A_checkpoint_puts_and_deletes_records_and_cuts_a_long_log()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        await SqlDatabase.RunAsync(
            place.Database,
            $"INSERT INTO wv_log SELECT {head.Id}, n, 'x' FROM generate_series(1, 45001) n"
        );
        var keys = Enumerable
            .Range(0, 2_500)
            .Select(i => Encoding.UTF8.GetBytes($"{i:0000}"))
            .ToList();
        Assert.True(
            await log.CheckpointAsync(head, 1, keys.Select(key => new MovedRecord(key, key)))
        );
        MovedRecord[] deleted =
        [
            new(keys[0], null, keys[1_000]),
            .. keys[1_001..].Select(key => new MovedRecord(key, null)),
        ];
        Assert.True(await log.CheckpointAsync(head, 45_000, deleted));

        Assert.Equal(1, await SqlDatabase.CountAsync(place.Database, "wv_log"));
        var read = new LogContents();
        Assert.Equal(45_001UL, (await log.ReadAsync(head, read, Ct)).Revision);
        Assert.Equal(["1000: 1000", "entry x"], read.Lines);
    }

    [Fact]
    public async Task Each_entry_gets_its_own_outcome_when_there_are_more_partitions_than_connections()
    {
        await using var place = new PostgresPlace();
        var log = await place.OpenLogAsync();
        var heads = new List<LogHead>();
        for (var number = 0; number < 40; number++)
        {
            heads.Add(
                await log.OpenAsync(
                    new PartitionId("shop", number),
                    new LogStart(1, 0, default),
                    Ct
                )
            );
        }

        // The lock keeps all connections busy, so that the other entries wait and are sent together.
        await using var connection = new NpgsqlConnection($"{place.Database};Pooling=false");
        await connection.OpenAsync(Ct);
        await using var transaction = await connection.BeginTransactionAsync(Ct);
        await SqlDatabase.RunAsync(transaction, "LOCK TABLE wv_log");
        var appends = heads
            .Select((head, i) => AppendAsync(log, head with { Epoch = i % 2 }, 0, 1))
            .ToList();
        await transaction.CommitAsync(Ct);
        var outcomes = await Task.WhenAll(appends);
        Assert.Equal(
            heads.Select((_, i) => i % 2 == 0 ? LogOutcome.Written : LogOutcome.NotOwner),
            outcomes
        );
    }

    [Fact]
    public async Task A_batch_skips_locked_partitions_and_entries_with_a_wrong_epoch_or_revision()
    {
        await using var place = new PostgresPlace();
        var log = await place.OpenLogAsync();
        var heads = new List<LogHead>();
        while (heads.Count < 5)
        {
            heads.Add(
                await log.OpenAsync(new("shop", heads.Count), new LogStart(1, 0, default), Ct)
            );
        }

        await using var connection = new NpgsqlConnection($"{place.Database};Pooling=false");
        await connection.OpenAsync(Ct);
        await using var holder = await connection.BeginTransactionAsync(Ct);
        await SqlDatabase.RunAsync(
            holder,
            "SELECT id FROM wv_partition WHERE number = 0 FOR UPDATE"
        );
        List<LogEntry> entries =
        [
            new(heads[0], 0, 1, new byte[1]),
            new(heads[1], 0, 1, new byte[1]),
            new(heads[1] with { Epoch = 9 }, 0, 1, new byte[1]),
            new(heads[2], 1, 2, new byte[1]),
            new(heads[3], 0, 1, new byte[100_000]),
            new(heads[4] with { Epoch = 9 }, 0, 1, new byte[1]),
        ];
        var stored = await place.Connections.Commits.RunAsync(
            (session, ct) => EntryBatch.WriteAsync(session, entries, ct),
            TimeSpan.FromMinutes(1),
            Ct
        );
        Assert.Equal([false, true, false, false, true, false], stored);
        Assert.Equal(2, await SqlDatabase.CountAsync(place.Database, "wv_log"));
    }

    [Fact]
    public async Task An_unexpected_exception_gives_each_waiting_entry_an_outcome()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        await place.DisposeAsync();
        var outcomes = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => AppendAsync(log, head, 0, 1)).ToList()
        );
        Assert.All(outcomes, outcome => Assert.Equal(LogOutcome.Unknown, outcome));
    }

    [Fact]
    public async Task A_node_can_neither_create_nor_read_a_partition_of_another_node()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        await SqlDatabase.RunAsync(place.Database, "UPDATE wv_shard SET node = 2");
        await Assert.ThrowsAsync<StorageException>(() =>
            log.ReadAsync(head, new LogContents(), Ct)
        );
        await Assert.ThrowsAsync<StorageException>(() =>
            log.OpenAsync(new PartitionId("blog", 0), default, Ct)
        );
        Assert.Equal(1, await SqlDatabase.CountAsync(place.Database, "wv_partition"));
    }

    [Fact]
    public async Task A_delayed_checkpoint_does_not_overwrite_a_newer_checkpoint()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        var late = await CheckpointWriter.BeginAsync(place.Connections.Checkpoints, head);
        var later = await CheckpointWriter.BeginAsync(place.Connections.Checkpoints, head);
        await later!.AddAsync(Record("tea", "new"));
        Assert.True(await later.CompleteAsync(2));
        await late!.AddAsync(Record("tea", "old"));
        Assert.False(await late.CompleteAsync(1));

        var reader = new LogContents();
        await log.ReadAsync(head, reader, Ct);
        Assert.Equal(["tea: new"], reader.Lines);
    }

    [Fact]
    public async Task A_possibly_stored_entry_resolves_to_Unknown_after_the_owner_has_changed()
    {
        await using var place = new PostgresPlace();
        var (log, head) = await OpenAsync(place);
        await log.ReadAsync(head, new LogContents(), Ct);
        var entry = new LogEntry(head, 0, 1, "entry"u8.ToArray());
        Assert.Equal(LogOutcome.NotOwner, await place.Resolver.ResolveAsync(entry));
        entry.MayBeStored = true;
        Assert.Equal(LogOutcome.Unknown, await place.Resolver.ResolveAsync(entry));
    }

    private static MovedRecord Record(string key, string value) =>
        new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    private static Task<LogOutcome> AppendAsync(
        PostgresLog log,
        LogHead head,
        ulong before,
        ulong revision
    ) =>
        log.AppendAsync(head, before, revision, Encoding.UTF8.GetBytes($"{revision}"), null)
            .AsTask();

    private static async Task<(PostgresLog Log, LogHead Head)> OpenAsync(PostgresPlace place)
    {
        var log = await place.OpenLogAsync();
        var head = await log.OpenAsync(P, new LogStart(1, 0, default), Ct);
        return (log, await log.ReadAsync(head, new LogContents(), Ct));
    }
}
