using System.Diagnostics;

namespace Waverless.Concurrency;

/// <summary>
/// Limits the number of concurrent calls to <paramref name="concurrency"/> and the number of
/// waiting calls to <paramref name="queueMax"/>. Entering costs one interlocked operation if there
/// is a free slot.
/// </summary>
/// <remarks>
/// <para>
/// Calls are normally admitted in order. If the oldest call has waited longer than
/// <see cref="LifoThreshold"/>, the gate is overloaded and admits the newest call first (adaptive
/// LIFO). The oldest callers have probably timed out by then.
/// </para>
/// <para>
/// Triggered work has no caller that can time out. It keeps its order and gets every second slot
/// during an overload.
/// </para>
/// <para>
/// Calls from other functions have priority and are never rejected, because the calling function
/// holds a slot while it waits.
/// </para>
/// </remarks>
/// <param name="concurrency">Maximum number of concurrent calls.</param>
/// <param name="queueMax">Maximum number of waiting calls.</param>
/// <param name="time">
/// Clock that measures the waiting time. Null to always admit callers in order.
/// </param>
internal sealed class Gate(int concurrency, int queueMax, TimeProvider? time = null)
{
    /// <summary>
    /// Waiting time of the oldest caller after which the newest caller is admitted first.
    /// </summary>
    public static readonly TimeSpan LifoThreshold = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly LinkedList<Waiter> _nested = new();
    private readonly LinkedList<Waiter> _callers = new();
    private readonly LinkedList<Waiter> _triggered = new();
    private int _active;
    private int _waiting;
    private int _threadWaits;
    private ulong _arrivals;
    private bool _isTriggeredNext;

    /// <summary>Maximum number of concurrent calls.</summary>
    public int Concurrency => concurrency;

    public int Active => Volatile.Read(ref _active);

    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Number of calls that have a slot and wait for a thread.</summary>
    public int ThreadWaits => Volatile.Read(ref _threadWaits);

    public void BeginThreadWait() => Interlocked.Increment(ref _threadWaits);

    public void EndThreadWait() => Interlocked.Decrement(ref _threadWaits);

    public bool TryEnter() => Volatile.Read(ref _waiting) == 0 && TryTake();

    /// <summary>
    /// Waits for a slot for a call whose caller waits for the response. Returns false if the queue
    /// is full.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public ValueTask<bool> EnterAsync(CancellationToken ct) => EnterAsync(_callers, ct);

    /// <summary>Waits for a slot for triggered work. Returns false if the queue is full.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public ValueTask<bool> EnterTriggeredAsync(CancellationToken ct) => EnterAsync(_triggered, ct);

    /// <summary>Waits for a slot for a call by another function. Always returns true.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public ValueTask<bool> EnterNestedAsync(CancellationToken ct) => EnterAsync(_nested, ct);

    private bool IsEmpty => _nested.Count + _callers.Count + _triggered.Count == 0;

    private ValueTask<bool> EnterAsync(LinkedList<Waiter> queue, CancellationToken ct)
    {
        if (TryEnter())
        {
            return new ValueTask<bool>(true);
        }

        ct.ThrowIfCancellationRequested();
        Waiter waiter;
        lock (_lock)
        {
            if (queue != _nested && _callers.Count + _triggered.Count >= queueMax)
            {
                return new ValueTask<bool>(false);
            }

            // Increment the count before checking for a free slot again. Then either a concurrent
            // Exit sees this waiter, or this method sees the slot that was freed.
            Interlocked.Increment(ref _waiting);
            if (IsEmpty && TryTake())
            {
                Interlocked.Decrement(ref _waiting);
                return new ValueTask<bool>(true);
            }

            waiter = new Waiter(this, ++_arrivals, time?.GetTimestamp() ?? 0);
            waiter.Node = queue.AddLast(waiter);
        }

        waiter.CancelWith(ct);
        return new ValueTask<bool>(waiter.Task);
    }

    public void Exit()
    {
        var active = Interlocked.Decrement(ref _active);
        Debug.Assert(active >= 0, "The gate was exited more often than it was entered.");
        if (Volatile.Read(ref _waiting) > 0)
        {
            AdmitWaiting();
        }
    }

    private bool TryTake()
    {
        // Use compare-and-swap instead of incrementing the count and undoing the increment on
        // failure. A count that is briefly too high could make another caller wait although a slot is
        // free.
        var active = Volatile.Read(ref _active);
        while (active < concurrency)
        {
            var seen = Interlocked.CompareExchange(ref _active, active + 1, active);
            if (seen == active)
            {
                return true;
            }

            active = seen;
        }

        return false;
    }

    private void AdmitWaiting()
    {
        lock (_lock)
        {
            while (!IsEmpty && TryTake())
            {
                var next = Next();
                Remove(next);
                next.Value.TrySetResult(true);
            }
        }
    }

    /// <summary>Returns the next waiter to admit. At least one must exist.</summary>
    private LinkedListNode<Waiter> Next()
    {
        if (_nested.First is { } nested)
        {
            return nested;
        }

        if (_callers.First is not { } caller)
        {
            return _triggered.First!;
        }

        var stands = time?.GetElapsedTime(caller.Value.Since) > LifoThreshold;
        if (_triggered.First is { } triggered)
        {
            // Alternate between callers and triggered work during an overload.
            _isTriggeredNext = stands
                ? !_isTriggeredNext
                : triggered.Value.Arrival < caller.Value.Arrival;
            if (_isTriggeredNext)
            {
                return triggered;
            }
        }

        return stands ? _callers.Last! : caller;
    }

    private void Remove(LinkedListNode<Waiter> node)
    {
        node.List!.Remove(node);
        node.Value.Node = null;
        Interlocked.Decrement(ref _waiting);
    }

    private void Abandon(Waiter waiter, CancellationToken ct)
    {
        lock (_lock)
        {
            if (waiter.Node is not { } node)
            {
                return;
            }

            Remove(node);
        }

        waiter.TrySetCanceled(ct);
    }

    private sealed class Waiter(Gate gate, ulong arrival, long since)
        : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public ulong Arrival => arrival;

        /// <summary>Timestamp at which the wait began.</summary>
        public long Since => since;

        public LinkedListNode<Waiter>? Node { get; set; }

        public void CancelWith(CancellationToken ct)
        {
            if (!ct.CanBeCanceled)
            {
                return;
            }

            var registration = ct.UnsafeRegister(
                static (state, token) =>
                {
                    var waiter = (Waiter)state!;
                    waiter.Gate.Abandon(waiter, token);
                },
                this
            );
            _ = Task.ContinueWith(
                static (_, state) => ((CancellationTokenRegistration)state!).Dispose(),
                registration,
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        }

        private Gate Gate { get; } = gate;
    }
}
