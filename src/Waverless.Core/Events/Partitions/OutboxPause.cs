using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>Keeps a node's outboxes from reading while an export opens its snapshots. Thread-safe.</summary>
/// <remarks>Running deliveries continue, so the export must check its snapshots.</remarks>
internal sealed class OutboxPause
{
    /// <summary>Ends the pause of a failed export before ordered messages lose their order.</summary>
    private static readonly TimeSpan Timeout = SendOrder.DeliveryTimeout / 3;

    private TaskCompletionSource? _pause;

    public Task Ended => Volatile.Read(ref _pause)?.Task ?? Task.CompletedTask;

    public void Begin(BackgroundTasks tasks)
    {
        var pause = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _pause, pause, null) is null)
        {
            tasks.Start(async () =>
            {
                await Task.WhenAny(pause.Task, tasks.DelayAsync(Timeout));
                Interlocked.CompareExchange(ref _pause, null, pause);
                pause.TrySetResult();
            });
        }
    }

    public void End() => Interlocked.Exchange(ref _pause, null)?.TrySetResult();
}
