using CsCheck;
using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Timers;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Timers and delayed messages are counted exactly, and limited by each commit.</summary>
internal sealed class DeferredContract : StorageContract
{
    private static readonly PartitionId Other = new("shop", 1);

    private static readonly Gen<(int Kind, int Name)> GenOperation = Gen.Select(
        Gen.Int[0, 6],
        Gen.Int[0, 4]
    );

    private DeferredCounts Counts => Require<IDeferredWork>().DeferredIn(P);

    [Case]
    public async Task At_the_timer_limit_a_new_timer_is_rejected_but_a_replacement_is_accepted()
    {
        await CommittedAsync(c => Set(c, "a", timers: 2));
        await CommittedAsync(c => Set(c, "b", timers: 2));
        var refused = await CommitAsync(c => Set(c, "c", timers: 2));
        Assert.Equal(CommitRejection.Overloaded, refused.Rejection);
        AssertMessage("3 timers, but the limit is 2", refused.Reason);
        await CommittedAsync(c => Set(c, "b", timers: 2));
        await CommittedAsync(c =>
        {
            c.Delete(Timer("a"), KeyArea.System);
            Set(c, "c", timers: 2);
        });
        AssertCounts(new DeferredCounts(2, 0));
    }

    [Case]
    public async Task A_timer_that_one_commit_sets_twice_counts_once()
    {
        await CommittedAsync(c =>
        {
            Set(c, "a", timers: 1);
            c.Delete(Timer("a"), KeyArea.System);
            Set(c, "a", timers: 1);
        });
        AssertCounts(new DeferredCounts(1, 0));
    }

    [Case]
    public async Task A_delayed_message_over_the_limit_is_rejected_until_another_message_completes()
    {
        var first = await CommittedAsync(c => Delay(c, messages: 1));
        var refused = await CommitAsync(c =>
        {
            c.Put("beside"u8, "x"u8);
            Delay(c, messages: 1);
        });
        Assert.Equal(CommitRejection.Overloaded, refused.Rejection);
        Assert.Null(await GetAsync("beside"));
        await CommittedAsync(c => Complete(c, first));
        await CommittedAsync(c => Delay(c, messages: 1));
        AssertCounts(new DeferredCounts(0, 1));
    }

    [Case]
    public async Task Exceeding_the_reserve_for_timers_or_delayed_messages_returns_StorageFull()
    {
        await CommittedAsync(c => Delay(c, messages: 1, isReserve: true));
        var refused = await CommitAsync(c => Delay(c, messages: 1, isReserve: true));
        Assert.Equal(CommitRejection.StorageFull, refused.Rejection);
        refused = await CommitAsync(c => Set(c, "a", timers: 0, isReserve: true));
        Assert.Equal(CommitRejection.StorageFull, refused.Rejection);
    }

    [Case]
    public async Task Completing_a_delayed_message_twice_decrements_the_count_once()
    {
        RequireBuiltIn();
        var first = await CommittedAsync(c => Delay(c, messages: 9));
        await CommittedAsync(c => Delay(c, messages: 9));
        await CommittedAsync(c => Complete(c, first));
        await CommittedAsync(c => Complete(c, first));
        AssertCounts(new DeferredCounts(0, 1));
    }

    [Case]
    public async Task Delayed_messages_from_another_partition_count_toward_the_limit()
    {
        await CommittedAsync(c => Accept(c, revision: 1, messages: 1));
        var refused = await CommitAsync(c => Accept(c, revision: 2, messages: 1));
        Assert.Equal(CommitRejection.StorageFull, refused.Rejection);

        // The repeated message is dropped, so the count does not change.
        await CommitAsync(c => Accept(c, revision: 1, messages: 2));
        AssertCounts(new DeferredCounts(0, 1));
    }

    [Case]
    public async Task Retries_and_dead_letters_do_not_count_as_delayed_messages()
    {
        RequireBuiltIn();
        var one = await CommittedAsync(c => Delay(c, messages: 9));
        var two = await CommittedAsync(c => Delay(c, messages: 9));
        await CommittedAsync(c =>
        {
            c.Reschedule(B("run"), EventState.Delayed, At(one), 90_000, Message("later"));
            c.Bury(B("run"), EventState.Delayed, At(two), Message("dead"));
        });
        AssertCounts(default);
    }

    [Case]
    public async Task Idempotency_keys_are_counted_until_they_expire()
    {
        RequireBuiltIn();
        var key = IdempotencyScope.OfBatch("k");
        await CommittedAsync(c => c.PutUntil(key, "answer"u8, 5_000, KeyArea.System));
        await CommittedAsync(Once);
        AssertCounts(new DeferredCounts(0, 0, 2));
        await CommittedAsync(Once);
        AssertCounts(new DeferredCounts(0, 0, 2));
        await ReopenAsync();
        foreach (var due in await Engine.ReadExpiringAsync(P, 0, long.MaxValue, 10, Ct))
        {
            await CommittedAsync(c =>
            {
                c.Stamp(default, 10_000, 1);
                c.Expire(due.Key.Span, due.Number, due.DeadlineMs, due.Area);
                c.Expire(due.Key.Span, due.Number, due.DeadlineMs, due.Area);
            });
        }

        AssertCounts(default);
        Assert.Equal([], (await Require<IStoreMaintenance>().VerifyAsync(Ct)).Defects);

        static void Once(Commit c) =>
            c.AddEventOnce(
                new EventOnce(
                    IdempotencyScope.OfMessage("p", new("shop", "run"), "k"),
                    5_000,
                    default
                ),
                null,
                B("run"),
                EventState.Ready,
                0,
                EventPosition.NormalPriority,
                Message("m")
            );
    }

    [Case]
    public async Task Watches_are_counted_while_active()
    {
        await PutAsync("k", "v");
        Assert.Equal(0, Require<IDeferredWork>().Watches);
        await foreach (var _ in Engine.WatchAsync(P, default, Ct))
        {
            Assert.Equal(1, Require<IDeferredWork>().Watches);
            break;
        }

        Assert.Equal(0, Require<IDeferredWork>().Watches);
    }

    [Case]
    public async Task The_timer_limit_is_exact_under_concurrent_commits()
    {
        const int Room = 20;
        var results = await Task.WhenAll(
            Enumerable
                .Range(0, 100)
                .Select(i => Task.Run(() => CommitAsync(c => Set(c, $"t{i}", Room)).AsTask()))
        );
        Assert.Equal(Room, results.Count(result => result.IsCommitted));
        AssertCounts(new DeferredCounts(Room, 0));
    }

    [Case]
    public async Task Counts_match_the_stored_records_after_random_commits_and_a_restart()
    {
        RequireBuiltIn();
        await GenOperation
            .Array[1, 5]
            .Array[1, 30]
            .Seeded()
            .SampleAsync(
                async commits =>
                {
                    foreach (var operations in commits)
                    {
                        await CommitAsync(c => Add(c, operations));
                    }

                    var before = Counts;
                    await ReopenAsync();
                    Assert.Equal(before, Counts);
                    var report = await Require<IStoreMaintenance>().VerifyAsync(Ct);
                    Assert.Equal([], report.Defects);
                },
                iter: 10,
                threads: 1
            );
    }

    /// <summary>Only the built-in engines report their counts.</summary>
    private void AssertCounts(DeferredCounts expected)
    {
        if (Engine.As<IDeferredWork>() is { } work)
        {
            Assert.Equal(expected, work.DeferredIn(P));
        }
    }

    private static void Add(Commit c, (int Kind, int Name)[] operations)
    {
        // Endings come first, because a commit cannot end its own messages.
        foreach (var (kind, name) in operations.OrderByDescending(item => item.Kind == 4))
        {
            switch (kind)
            {
                case 0:
                    c.Delete(Timer($"t{name}"), KeyArea.System);
                    break;
                case 1:
                    c.DeleteIfRevision(Timer($"t{name}"), (ulong)name, KeyArea.System);
                    break;
                case 2:
                    c.Put(Timer($"t{name}"), "declared"u8, KeyArea.System);
                    break;
                case 3:
                    Set(c, $"t{name}", timers: 4);
                    break;
                case 4:
                    Complete(c, (ulong)name + 1);
                    break;
                default:
                    Delay(c, messages: 6);
                    break;
            }
        }
    }

    private static byte[] Timer(string name) => TimerKeys.TimerOf(name, isDeclared: false);

    private static EventPosition At(ulong revision) =>
        new(60_000, EventPosition.NormalPriority, revision, 0);

    private static void Set(Commit c, string name, long timers, bool isReserve = false)
    {
        c.Put(Timer(name), "timer"u8, KeyArea.System);
        c.LimitDeferred(new DeferredCounts(timers, long.MaxValue), isReserve);
    }

    private static void Delay(Commit c, long messages, bool isReserve = false)
    {
        c.LimitDeferred(new DeferredCounts(long.MaxValue, messages), isReserve);
        c.AddEvent(
            EventCondition.Always,
            default,
            null,
            B("run"),
            EventState.Delayed,
            60_000,
            EventPosition.NormalPriority,
            Message("m")
        );
    }

    private static void Complete(Commit c, ulong revision) =>
        c.Complete(B("run"), EventState.Delayed, At(revision));

    private static void Accept(Commit c, ulong revision, long messages)
    {
        c.LimitDeferred(new DeferredCounts(0, messages), isReserve: true);
        c.Accept(
            Other,
            revision,
            0,
            B("run"),
            EventState.Delayed,
            60_000,
            EventPosition.NormalPriority,
            Message("m")
        );
    }
}
