using System.Text;
using Waverless.Kv.Logs;

namespace Waverless.Storage.Postgres.Log;

/// <summary>The statements with which a node follows a log.</summary>
public sealed class ReplicaLogTests : IAsyncLifetime
{
    private readonly PostgresPlace _place = new();
    private readonly LogContents _read = new();
    private PostgresLog _log = null!;
    private LogHead _head = null!;
    private ulong _last;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _log = await _place.OpenLogAsync();
        _head = await _log.OpenAsync(new("shop", 0), new LogStart(1, 0, default), Ct);
        await SqlAsync(
            "INSERT INTO wv_node VALUES (1, 1, 0, true, true, false, 'h', 1, 0, 1, '{}', null, now())"
        );
        await WriteAsync(2);
    }

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    [Fact]
    public async Task The_owner_of_a_lost_claim_cannot_append_after_the_next_claim()
    {
        var lost = await _log.ReadAsync(_head, _read, Ct);
        await SqlAsync($"UPDATE wv_partition SET epoch = {_head.Epoch}");
        await SqlAsync("SELECT pg_sleep(0.01)");
        var next = await _log.ReadAsync(_head, _read, Ct);

        Assert.Equal(LogOutcome.NotOwner, await AppendAsync(lost));
        Assert.Equal(LogOutcome.Written, await AppendAsync(next));

        ValueTask<LogOutcome> AppendAsync(LogHead head) =>
            _log.AppendAsync(head, head.Revision, head.Revision + 1, new byte[1], null);
    }

    [Fact]
    public async Task Checkpoints_keep_exactly_the_entries_that_a_follower_lacks()
    {
        var replica = await _log.Replicas.ReadCheckpointAsync(_head, _read, Ct);
        await WriteAsync(2);
        await WriteAsync(1);
        Assert.Equal("2: 3:3 4:4 5:5", await EntriesAsync());

        replica = (await _log.Replicas.ReadAfterAsync(replica, _read, Ct))!;
        await WriteAsync(1);
        Assert.Equal("5: 6:6", await EntriesAsync());

        await WriteAsync(1, hasCheckpoint: false);
        var (claimed, length) = (await _log.Replicas.TakeOverAsync(replica, _read, Ct))!.Value;
        Assert.True(claimed.Epoch > _head.Epoch);
        Assert.Equal((7UL, new LogLength(1, 1)), (claimed.Revision, length));
        Assert.Equal(["k: 2", "entry 3", "entry 4", "entry 5", "entry 6", "entry 7"], _read.Lines);

        _head = claimed;
        await WriteAsync(1);
        Assert.Null(await EntriesAsync());
    }

    [Theory]
    [InlineData("UPDATE wv_node SET present = false")]
    [InlineData("UPDATE wv_partition SET checkpoint = checkpoint + 1024")]
    [InlineData("DELETE FROM wv_record WHERE partition = 0")]
    public async Task A_follower_that_was_given_up_notices_the_missing_entries(string sql)
    {
        var replica = await _log.Replicas.ReadCheckpointAsync(_head, _read, Ct);
        await SqlAsync(sql);
        await WriteAsync(1);
        Assert.Null(await EntriesAsync());
        await WriteAsync(1, hasCheckpoint: false);

        await AssertUselessAsync(replica);
    }

    [Theory]
    [InlineData("UPDATE wv_partition SET incarnation = 2")]
    [InlineData("UPDATE wv_record SET value = 'other' WHERE key LIKE 'epoch/%'")]
    [InlineData("TRUNCATE wv_log")]
    [InlineData("UPDATE wv_log SET revision = 9 WHERE revision = 3")]
    public async Task A_replica_of_another_history_is_not_continued(string sql)
    {
        await WriteAsync(1, hasCheckpoint: false);
        var replica = await _log.Replicas.ReadCheckpointAsync(_head, _read, Ct);
        replica = (await _log.Replicas.ReadAfterAsync(replica, _read, Ct))!;

        await SqlAsync(sql);
        await AssertUselessAsync(replica);
    }

    [Fact]
    public async Task A_replica_outlasts_a_rewritten_table_and_15_owners()
    {
        var replica = await _log.Replicas.ReadCheckpointAsync(_head, _read, Ct);
        await SqlAsync("VACUUM FULL wv_log");
        for (var owner = 0; owner < 15; owner++)
        {
            Assert.NotNull(await _log.Replicas.TakeOverAsync(replica, _read, Ct));
        }

        Assert.Null(await _log.Replicas.TakeOverAsync(replica, _read, Ct));
        Assert.Equal(
            16L,
            await SqlAsync("SELECT count(*) FROM wv_record WHERE key LIKE 'epoch/%'")
        );
    }

    [Fact]
    public async Task A_checkpoint_that_can_have_values_of_a_lost_commit_is_not_continued()
    {
        await WriteAsync(1, hasCheckpoint: false);
        var replica = await _log.Replicas.ReadCheckpointAsync(_head, _read, Ct);

        await SqlAsync("DELETE FROM wv_log WHERE revision = 3");
        await AssertUselessAsync(replica);
    }

    [Fact]
    public async Task A_purge_keeps_a_current_follower_valid()
    {
        var replica = await _log.Replicas.ReadCheckpointAsync(_head, _read, Ct);
        await WriteAsync(2);
        replica = (await _log.Replicas.ReadAfterAsync(replica, _read, Ct))!;

        await _log.PurgeAsync(_head, _last);
        Assert.Equal("4:", await EntriesAsync());
        await WriteAsync(1);
        Assert.Equal(5UL, (await _log.Replicas.ReadAfterAsync(replica, _read, Ct))!.Revision);
    }

    [FullRunFact]
    public async Task A_purge_removes_a_long_log_that_a_follower_has_not_read()
    {
        var replica = await _log.Replicas.ReadCheckpointAsync(_head, _read, Ct);
        await SqlAsync(
            $"INSERT INTO wv_log SELECT {_head.Id}, n, 'x' FROM generate_series(3, 45000) n"
        );
        _last = 45_000;
        await WriteAsync(1);

        await _log.PurgeAsync(_head, _last);
        Assert.Equal("45001:", await EntriesAsync());
        await AssertUselessAsync(replica);
    }

    private async Task AssertUselessAsync(LogHead replica)
    {
        Assert.Null(await _log.Replicas.ReadAfterAsync(replica, _read, Ct));
        Assert.Null(await _log.Replicas.TakeOverAsync(replica, _read, Ct));
    }

    private async Task WriteAsync(int entries, bool hasCheckpoint = true)
    {
        byte[] value = [];
        for (var i = 0; i < entries; i++)
        {
            value = Encoding.UTF8.GetBytes($"{++_last}");
            Assert.Equal(
                LogOutcome.Written,
                await _log.AppendAsync(_head, _last - 1, _last, value, null)
            );
        }

        Assert.True(
            !hasCheckpoint
                || await _log.CheckpointAsync(_head, _last, [new("k"u8.ToArray(), value)])
        );
    }

    private async Task<string?> EntriesAsync() =>
        await SqlAsync(
            """
            SELECT string_agg(revision || ':' || convert_from(batch, 'UTF8'), ' ' ORDER BY revision)
            FROM wv_log
            """
        ) as string;

    private Task<object?> SqlAsync(string sql) => SqlDatabase.RunAsync(_place.Database, sql);
}
