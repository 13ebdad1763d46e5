using Waverless.Simulation;

namespace Waverless.History;

/// <summary>Writing the history never blocks invocations, and its memory is limited.</summary>
public sealed class HistoryQueueTests
{
    [Fact]
    public async Task Entries_added_while_the_queue_is_full_are_dropped()
    {
        using var begun = new ManualResetEventSlim();
        using var goOn = new ManualResetEventSlim();
        using var store = new ListedHistory();
        store.Takes = () =>
        {
            begun.Set();
            goOn.Wait();
            return true;
        };
        var metrics = new HistoryMetrics(new TestMeters(), store);
        var queue = new HistoryQueue(store, TaskScheduler.Default, metrics);
        queue.Add(new byte[1]);
        begun.Wait();

        for (var i = 0; i < 6; i++)
        {
            queue.Add(new byte[HistoryLimits.QueueBytesMax / 4]);
        }

        goOn.Set();
        await queue.FlushAsync();

        Assert.Equal(HistoryLimits.QueueBytesMax + 1, store.Bytes);
    }

    [Fact]
    public async Task A_history_store_that_throws_does_not_block_the_queue()
    {
        using var store = new ListedHistory();
        store.Takes = () => throw new InvalidOperationException("broken");
        var metrics = new HistoryMetrics(new TestMeters(), store);
        var queue = new HistoryQueue(store, TaskScheduler.Default, metrics);
        queue.Add(new byte[1]);
        await queue.FlushAsync().WaitAsync(TimeSpan.FromMinutes(1));

        store.Takes = () => true;
        queue.Add(new byte[1]);
        await queue.FlushAsync().WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(1, store.Bytes);
    }
}
