using Waverless.Concurrency;

namespace Waverless.Runtime.Managed;

/// <summary>Counts running invocations and signals when none are left. Thread-safe.</summary>
internal sealed class ActiveCount
{
    private int _count;
    private TaskCompletionSource? _idle;

    public void Enter() => Interlocked.Increment(ref _count);

    public void Leave()
    {
        if (Interlocked.Decrement(ref _count) == 0)
        {
            Volatile.Read(ref _idle)?.TrySetResult();
        }
    }

    /// <summary>
    /// Waits until no invocation is running. The caller must prevent new invocations during the
    /// wait.
    /// </summary>
    public async ValueTask WaitAsync(CancellationToken ct)
    {
        while (Volatile.Read(ref _count) != 0)
        {
            var signal = PendingSignal();
            // Read the count again. If the last invocation ended before the signal was created,
            // nothing would complete the signal.
            if (Volatile.Read(ref _count) != 0)
            {
                await signal.Task.OrCancelledAsync(ct);
            }
        }
    }

    private TaskCompletionSource PendingSignal()
    {
        var known = Volatile.Read(ref _idle);
        if (known is { Task.IsCompleted: false })
        {
            return known;
        }

        var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = Interlocked.CompareExchange(ref _idle, fresh, known);
        return ReferenceEquals(first, known) ? fresh : first!;
    }
}
