using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Locks;

public sealed class LockTableTests
{
    private readonly LockTable _table = new();

    [Fact]
    public void A_full_lock_table_rejects_requests_until_an_entry_is_released()
    {
        var first = Request(LockMode.Read, "k_0");
        for (var i = 1; i < LockTable.EntriesMax; i++)
        {
            Request(LockMode.Read, $"k_{i % 10_000}");
        }

        Assert.Null(_table.Request(Name("k_0"), LockMode.Read));
        Assert.True(_table.Release(first));
        Assert.NotNull(_table.Request(Name("k_0"), LockMode.Read));
    }

    [Fact]
    public void Releasing_a_lock_a_second_time_returns_false()
    {
        var holder = Request(LockMode.Write);
        Assert.True(_table.IsHeld(holder));
        Assert.True(_table.Release(holder));
        Assert.False(_table.Release(holder));
        Assert.False(_table.IsHeld(holder));
    }

    [Fact]
    public void Removing_a_waiting_writer_grants_the_lock_to_the_readers_next_in_line()
    {
        var reader = Request(LockMode.Read);
        var writer = Request(LockMode.Write);
        var later = Request(LockMode.Read);
        Assert.True(reader.Granted.IsCompleted);
        Assert.False(later.Granted.IsCompleted);

        _table.Release(writer);
        Assert.True(later.Granted.IsCompletedSuccessfully);
    }

    [Fact]
    public void The_same_key_in_two_partitions_has_independent_locks()
    {
        Request(LockMode.Write);
        var other = new LockName(new PartitionId("app", 1), "k");
        Assert.True(_table.Request(other, LockMode.Write)!.Granted.IsCompleted);
    }

    [Fact]
    public void Waits_omits_cancelled_requests_and_lists_the_remaining_waiters()
    {
        Request(LockMode.Write);
        var waiter = Request(LockMode.Write);
        waiter.RemoteChain = [new InvocationRef(1, 2, "app/f")];
        Request(LockMode.Write).Cancel();
        Assert.Equal(waiter.Number, Assert.Single(_table.Waits(bootId: 1, max: 10)).Number);

        waiter.Cancel();
        Assert.Empty(_table.Waits(bootId: 1, max: 10));
    }

    private static LockName Name(string key) => new(new PartitionId("app", 0), key);

    private LockHolder Request(LockMode mode, string key = "k") => _table.Request(Name(key), mode)!;
}
