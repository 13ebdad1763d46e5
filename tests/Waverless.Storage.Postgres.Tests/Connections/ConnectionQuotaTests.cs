using Npgsql;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Connections;

public sealed class ConnectionQuotaTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [DeepRunFact]
    [Alone]
    public async Task Commits_that_wait_for_a_standby_fail_and_do_not_pile_up()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        using var server = PostgresServer.Start("fsync=off", "synchronous_standby_names=absent");
        var admin = server.ConnectionString;
        await SqlDatabase.RunAsync(
            admin,
            "SET synchronous_commit = local; CREATE TABLE t (a integer)"
        );
        await using var source = NpgsqlDataSource.Create(admin);
        await using var quota = new ConnectionQuota(source, 2, settings: null) { IsKeeping = true };
        const string Waiting = "pg_stat_activity WHERE wait_event = 'SyncRep'";
        for (var round = 0; round < 4; round++)
        {
            var commits = Enumerable
                .Range(0, 5)
                .Select(_ => RunAsync(quota, "INSERT INTO t VALUES (1)", Short))
                .ToList();
            foreach (var commit in commits)
            {
                var failure = await Assert.ThrowsAsync<StorageException>(() => commit);
                Assert.Contains("has not responded", failure.Message, StringComparison.Ordinal);
                Assert.InRange(await SqlDatabase.CountAsync(admin, Waiting), 0, quota.Size);
            }
        }

        Assert.Equal(-1, await RunAsync(quota, "SELECT 1", Long));
    }

    [DeepRunFact]
    public async Task Work_that_ignores_cancellation_releases_its_connection_slot_on_timeout()
    {
        await using var source = NpgsqlDataSource.Create(SharedServer.NewSchema());
        await using var quota = new ConnectionQuota(source, 1, settings: null);
        var lost = new TaskCompletionSource<int>();
        await Assert.ThrowsAsync<StorageException>(() =>
            quota.RunAsync((_, _) => lost.Task, Short, Ct)
        );
        Assert.Equal(-1, await RunAsync(quota, "SELECT 1", Long));
        lost.SetResult(0);
    }

    [Fact]
    public async Task A_cancelled_call_ends_its_statement_on_the_server()
    {
        var database = SharedServer.NewSchema();
        await using var source = NpgsqlDataSource.Create(database);
        await using var quota = new ConnectionQuota(source, 1, settings: null);
        using var cancel = new CancellationTokenSource();
        const string Sleep = "SELECT pg_sleep(601)";
        var running = quota.RunAsync(
            (session, ct) => session.ExecuteAsync(ct, Statement.Of(Sleep)),
            Timeout.InfiniteTimeSpan,
            cancel.Token
        );
        const string Count =
            $"SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query = '{Sleep}'";
        await SqlDatabase.WaitAsync(database, $"SELECT ({Count}) = 1");
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await SqlDatabase.WaitAsync(database, $"SELECT ({Count}) = 0");
    }

    private static Task<int> RunAsync(ConnectionQuota quota, string sql, TimeSpan timeout) =>
        quota.RunAsync((session, ct) => session.ExecuteAsync(ct, Statement.Of(sql)), timeout, Ct);
}
