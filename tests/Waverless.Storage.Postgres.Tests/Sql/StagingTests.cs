using System.Text;
using Npgsql;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Logs;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Log;
using Waverless.Tenancy;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Commits and faults at each step between a reservation and its log entry.</summary>
public sealed class StagingTests
{
    private const string Staged = "wv_log WHERE partition < 0";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Transactions_commit_at_once_keep_their_order_and_delay_no_other_key()
    {
        await using var rig = await StagingRig.StartAsync();
        var first = await rig.BeginAsync(Put("a", "1"));
        var second = await rig.BeginAsync(Put("a", "2"));
        await second.SendAsync();
        var finishing = second.FinishAsync();
        Assert.True((await rig.CommitAsync(Put("b"))).IsCommitted);
        Assert.Equal(1, await rig.CountAsync("orders"));
        Assert.Null(await rig.GetAsync("a"));

        Assert.True((await first.FinishAsync()).IsCommitted);
        Assert.True((await finishing).IsCommitted);
        Assert.Equal("2", await rig.GetAsync("a"));
        Assert.Equal(0, await rig.CountAsync(Staged));
    }

    public static MatrixTheoryData<string, bool, bool> Rivals =>
        new(["key", "range", "event", "quota", "tenant", "delayed"], [false, true], [false, true]);

    [DeepRunTheory]
    [MemberData(nameof(Rivals))]
    public async Task Exactly_one_of_two_rivals_commits(string kind, bool hasSql, bool isRolledBack)
    {
        await using var rig = await StagingRig.StartAsync();
        var revision = (await rig.CommitAsync(c => AddEvent(c, EventState.Ready))).Revision.Number;
        var first = await rig.BeginAsync(c => Build(c, "a"));
        var (head, ticket) = await first.Reserved.Task;
        var second = hasSql
            ? (await rig.BeginAsync(c => Build(c, "b"))).FinishAsync()
            : rig.CommitAsync(c => Build(c, "b"));
        await rig.CommitAsync(c => c.Delete("other"u8));
        if (isRolledBack)
        {
            Assert.Equal(
                LogOutcome.TransactionFailed,
                await rig.Place.Resolver.ResolveTicketAsync(head, ticket)
            );
        }

        Assert.Equal(!isRolledBack, (await first.FinishAsync()).IsCommitted);
        Assert.Equal(isRolledBack, (await second).IsCommitted);
        await rig.TakeOverAsync();
        Assert.Equal(isRolledBack, await rig.GetAsync("a") is null);
        Assert.Equal(isRolledBack && !hasSql ? 0 : 1, await rig.CountAsync("orders"));
        Assert.Equal(0, await rig.CountAsync(Staged));

        void Build(Commit commit, string key)
        {
            Put(key)(commit);
            switch (kind)
            {
                case "key":
                    commit.RequireAbsent(key == "a" ? "b"u8 : "a"u8);
                    break;
                case "range":
                    commit.RequireRangeUnchanged("a"u8, "c"u8, revision);
                    break;
                case "event":
                    commit.RequireEvent("f"u8, EventState.Ready, new(0, 0, revision, 0));
                    commit.Complete("f"u8, EventState.Ready, new(0, 0, revision, 0));
                    break;
                case "tenant":
                    commit.Put(((KvKey)$"~tenant/acme/{key}").Span, default);
                    commit.LimitTenant(
                        "acme",
                        new(1, [Apps.PartitionRule.OfTenants]),
                        new() { Keys = 1 }
                    );
                    break;
                case "quota":
                    commit.Quota(1_000, keys: 2);
                    break;
                default:
                    commit.LimitDeferred(new DeferredCounts(1, 1), isReserve: false);
                    AddEvent(commit, EventState.Delayed);
                    break;
            }
        }
    }

    [Fact]
    public async Task A_lock_that_expires_during_a_commit_is_taken_only_after_that_commit()
    {
        await using var rig = await StagingRig.StartAsync();
        await rig.CommitAsync(c => c.PutUntil("lock"u8, "1"u8, 1_000, KeyArea.System));
        var holder = await rig.BeginAsync(c =>
        {
            c.RequirePresent("lock"u8, KeyArea.System);
            Put("a")(c);
        });
        var next = rig.CommitAsync(c =>
        {
            c.Restamp(2_000);
            c.RequireAbsent("lock"u8, KeyArea.System);
            c.Put("lock"u8, "2"u8, KeyArea.System);
        });
        await rig.CommitAsync(c => c.Restamp(2_000));
        Assert.Equal(
            (await holder.FinishAsync()).Revision.Number + 1,
            (await next).Revision.Number
        );
        Assert.Equal("x", await rig.GetAsync("a"));
    }

    [Theory]
    [InlineData("READ COMMITTED")]
    [InlineData("REPEATABLE READ")]
    public async Task A_new_owner_applies_staged_commits_once_and_fences_the_others(
        string isolation
    )
    {
        await using var rig = await StagingRig.StartAsync();
        var staged = await rig.BeginAsync(
            Put("a") + (c => AddEvent(c, EventState.Ready)),
            isolation
        );
        await staged.SendAsync();
        for (var i = 0; i < 5; i++)
        {
            await rig.CommitAsync(Put("other"));
        }

        await SqlDatabase.WaitForCheckpointAsync(rig.Place.Database, "shop");
        var (head, ticket) = await staged.Reserved.Task;
        Assert.Equal(LogOutcome.Written, await rig.Place.Resolver.ResolveTicketAsync(head, ticket));
        var late = await rig.BeginAsync(Put("b"), isolation);
        await late.Reserved.Task;
        await rig.TakeOverAsync();
        Assert.Equal(CommitStatus.Rejected, (await late.FinishAsync()).Status);
        Assert.Equal(CommitStatus.Unknown, (await staged.FinishAsync()).Status);
        Assert.Equal(LogOutcome.Unknown, await rig.Place.Resolver.ResolveTicketAsync(head, ticket));

        await rig.TakeOverAsync();
        Assert.Equal("x", await rig.GetAsync("a"));
        Assert.Null(await rig.GetAsync("b"));
        Assert.Equal(1, await rig.CountAsync("orders"));
        Assert.Single(
            await rig.Engine.ReadEventsAsync(
                StagingRig.P,
                new("f", EventState.Ready),
                default,
                9,
                Ct
            )
        );
    }

    [Fact]
    public async Task A_new_owner_waits_for_a_transaction_that_has_passed_the_fence()
    {
        await using var rig = await StagingRig.StartAsync();
        var head = await rig.OpenAsync(StagingRig.P, default, Ct);
        var (statements, commit) = (
            new StagingStatements(rig.Place.Connections.Schema),
            new Commit()
        );
        Put("a")(commit);
        await using var connection = new NpgsqlConnection($"{rig.Place.Database};Pooling=false");
        await connection.OpenAsync(Ct);
        var session = new Session(connection, settings: null, isPreparing: false);
        await using var transaction = await session.BeginAsync(Ct);
        await session.ExecuteAsync(
            Ct,
            Statement.Of("SET LOCAL waverless.function = 'on'"),
            statements.Insert(head, new(1, commit.Encoded.ToArray()), isChecked: true),
            statements.Check(head, 0, hasSnapshot: false, hasSavepoint: false)
        );
        var taking = rig.TakeOverAsync();
        var waiting =
            $"pg_stat_activity WHERE {connection.ProcessID} = ANY (pg_blocking_pids(pid))";
        await Eventually.HoldsAsync(async () =>
            taking.IsCompleted || await rig.CountAsync(waiting) > 0
        );
        await transaction.CommitAsync(Ct);
        await taking;
        Assert.Equal("x", await rig.GetAsync("a"));
    }

    [Fact]
    public async Task A_transaction_is_rolled_back_if_the_commit_before_it_is_never_confirmed()
    {
        await using var rig = await StagingRig.StartAsync();
        var append = new TaskCompletionSource<LogOutcome>();
        rig.AppendOutcome = append.Task;
        var lost = rig.CommitAsync(Put("a"));
        var result = (await rig.BeginAsync(c => c.RequirePresent("a"u8))).FinishAsync();
        var early = await rig.CountAsync("orders");
        append.SetResult(LogOutcome.Unknown);
        Assert.False((await lost).IsCommitted);
        Assert.Equal(CommitStatus.Rejected, (await result).Status);
        Assert.Equal(0, early + await rig.CountAsync("orders"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_server_that_has_lost_commits_gets_neither_rows_nor_keys(bool isStaged)
    {
        await using var rig = await StagingRig.StartAsync();
        var held = await rig.BeginAsync(Put("a"));
        await (isStaged ? held.SendAsync() : held.Reserved.Task);
        await SqlDatabase.RunAsync(
            rig.Place.Database,
            $"DELETE FROM orders; DELETE FROM {(isStaged ? Staged : "wv_log")}"
        );
        Assert.False((await held.FinishAsync()).IsCommitted);
        await rig.TakeOverAsync();
        Assert.Null(await rig.GetAsync("a"));
        Assert.Equal(0, await rig.CountAsync("orders"));
    }

    [Fact]
    public async Task Blocked_commits_count_as_pending_and_a_release_waits_for_them()
    {
        await using var rig = await StagingRig.StartAsync();
        var held = await rig.BeginAsync(Put("a"));
        var blocked = Enumerable
            .Range(1, 31)
            .Select(i => rig.CommitAsync(Put("a", $"{i}")))
            .ToList();
        Assert.Equal(CommitRejection.Overloaded, (await rig.CommitAsync(Put("b"))).Rejection);
        var fencing = ((IPartitionTransfer)rig.Engine).FenceAsync(Shards.Of(StagingRig.P));
        await held.SendAsync();
        Assert.False(fencing.IsCompleted);
        Assert.True((await held.FinishAsync()).IsCommitted);
        await fencing;
        await rig.TakeOverAsync();
        Assert.All(await Task.WhenAll(blocked), result => Assert.True(result.IsCommitted));
        Assert.Equal("31", await rig.GetAsync("a"));
    }

    [Fact]
    public async Task A_blocked_commit_is_overtaken_only_up_to_the_limit()
    {
        await using var rig = await StagingRig.StartAsync();
        var held = await rig.BeginAsync(Put("a"));
        var blocked = rig.CommitAsync(Put("a"));
        foreach (var chunk in Enumerable.Range(0, Reservations.OvertakesMax).Chunk(25))
        {
            await Task.WhenAll(chunk.Select(_ => rig.CommitAsync(Put("b"))));
        }

        var last = rig.CommitAsync(Put("b"));
        await held.FinishAsync();
        Assert.Equal((await blocked).Revision.Number + 1, (await last).Revision.Number);
    }

    [Fact]
    public async Task Too_many_cancelled_tickets_make_the_outcome_unknown_and_a_load_deletes_them()
    {
        await using var rig = await StagingRig.StartAsync();
        var head = await rig.OpenAsync(StagingRig.P, default, Ct);
        await SqlDatabase.RunAsync(
            rig.Place.Database,
            $"INSERT INTO wv_log SELECT -1, generate_series(1, {LogResolver.CancelledTicketsMax}), ''"
        );
        Assert.Equal(LogOutcome.Unknown, await rig.Place.Resolver.ResolveTicketAsync(head, 0));
        await rig.TakeOverAsync();
        Assert.Equal(0, await rig.CountAsync(Staged));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_staged_commit_marks_its_keys_for_a_repartitioning(bool isTakenOver)
    {
        await using var rig = await StagingRig.StartAsync();
        await rig.CommitAsync(Fence(FencePhase.Copying));
        var held = await rig.BeginAsync(Put("a"));
        await held.SendAsync();
        await (isTakenOver ? rig.TakeOverAsync() : held.FinishAsync());
        var mark = RelocationMarks.KeyOf(RelocationMark.Changed, KeyArea.Data, "a"u8);
        Assert.True(
            (await rig.CommitAsync(c => c.RequirePresent(mark, KeyArea.System))).IsCommitted
        );
    }

    [Fact]
    public async Task A_fence_waits_for_reserved_commits_and_rejects_later_ones()
    {
        await using var rig = await StagingRig.StartAsync();
        var held = await rig.BeginAsync(Put("a"));
        var fencing = rig.CommitAsync(Fence(FencePhase.Frozen));
        var late = (await rig.BeginAsync(Put("b"))).FinishAsync();
        Assert.Equal(
            (await held.FinishAsync()).Revision.Number + 1,
            (await fencing).Revision.Number
        );
        Assert.Equal(FailureCode.Repartitioned, (await late).Code);
        Assert.Equal(1, await rig.CountAsync("orders"));
    }

    private static Action<Commit> Fence(FencePhase phase) =>
        commit =>
        {
            commit.Relocate(0);
            new PartitionFence(1, phase).AddTo(commit);
        };

    private static Action<Commit> Put(string key, string value = "x") =>
        commit => commit.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    internal static void AddEvent(Commit commit, EventState state) =>
        commit.AddEvent(
            EventCondition.Always,
            default,
            null,
            "f"u8,
            state,
            state == EventState.Ready ? 0 : 1,
            0,
            new EventRecord { Kind = EventKind.Message }
        );
}
