namespace Waverless.Storage.Engine;

public sealed class PartitionProgressTests
{
    [Fact]
    public async Task A_waiter_is_woken_by_the_next_commit()
    {
        var progress = new PartitionProgress(5, 0, storeTimeMs: 0);
        var wait = progress.WaitAboveAsync(5, default);
        Assert.False(wait.IsCompleted);
        progress.Advance(6, storeTimeMs: 0);
        await wait;
        Assert.Equal(6u, progress.Last);
    }

    [Fact]
    public void Waiting_for_a_revision_already_reached_completes_immediately() =>
        Assert.True(
            new PartitionProgress(5, 0, storeTimeMs: 0).WaitAboveAsync(4, default).IsCompleted
        );

    [Fact]
    public async Task No_wakeup_is_lost_between_a_writer_and_many_waiters()
    {
        const ulong Last = 20_000;
        var progress = new PartitionProgress(0, 0, storeTimeMs: 0);
        var waiters = Enumerable
            .Range(0, 3)
            .Select(_ =>
                Task.Run(async () =>
                {
                    for (ulong seen = 0; seen < Last; seen = progress.Last)
                    {
                        await progress.WaitAboveAsync(seen, default);
                    }
                })
            )
            .ToArray();
        for (ulong i = 1; i <= Last; i++)
        {
            progress.Advance(i, storeTimeMs: 0);
        }

        await Task.WhenAll(waiters);
    }

    [Fact]
    public async Task End_completes_pending_and_later_waits()
    {
        var progress = new PartitionProgress(5, 0, storeTimeMs: 0);
        var wait = progress.WaitAboveAsync(5, default);
        progress.End();
        Assert.True(progress.WaitAboveAsync(5, default).IsCompleted);
        await wait;
    }

    [Fact]
    public async Task A_wait_can_be_cancelled()
    {
        using var stop = new CancellationTokenSource();
        var wait = new PartitionProgress(0, 0, storeTimeMs: 0).WaitAboveAsync(0, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait);
    }
}
