namespace Waverless.Storage.Engine;

/// <summary>
/// Publishes the newest revision of a partition to readers on other threads, and signals waiting
/// readers when it advances. Thread-safe.
/// </summary>
internal sealed class PartitionProgress(ulong last, ulong floor, long storeTimeMs)
{
    private readonly Lock _gate = new();
    private ulong _last = last;
    private ulong _floor = floor;
    private long _storeTimeMs = storeTimeMs;
    private long _timers;
    private long _messages;
    private long _keys;
    private volatile TaskCompletionSource? _advanced;
    private volatile bool _hasEnded;

    /// <summary>Revision number of the newest commit that has the configured durability.</summary>
    public ulong Last => Volatile.Read(ref _last);

    /// <summary>
    /// Revision number of the newest commit that was removed from the change log.
    /// </summary>
    public ulong Floor
    {
        get => Volatile.Read(ref _floor);
        set => Volatile.Write(ref _floor, value);
    }

    /// <summary>Store time of the newest commit, in Unix milliseconds.</summary>
    public long StoreTimeMs => Volatile.Read(ref _storeTimeMs);

    /// <summary>
    /// Number of timers, delayed messages and idempotency keys. The three counts are not read
    /// atomically.
    /// </summary>
    public Kv.DeferredCounts Deferred
    {
        get =>
            new(Volatile.Read(ref _timers), Volatile.Read(ref _messages), Volatile.Read(ref _keys));
        set
        {
            Volatile.Write(ref _timers, value.Timers);
            Volatile.Write(ref _messages, value.Messages);
            Volatile.Write(ref _keys, value.Keys);
        }
    }

    /// <summary>
    /// Publishes a newer commit and wakes waiting readers. Called only by the sequencer.
    /// </summary>
    public void Advance(ulong last, long storeTimeMs)
    {
        Volatile.Write(ref _storeTimeMs, storeTimeMs);
        Volatile.Write(ref _last, last);

        // Pairs with the barrier in WaitForAdvance: either the waiting reader sees the new number, or
        // this thread sees the reader.
        Interlocked.MemoryBarrier();
        if (_advanced is not null)
        {
            Wake();
        }
    }

    /// <summary>
    /// Waits for a commit whose revision number is higher than <paramref name="number"/>.
    /// </summary>
    /// <remarks>
    /// The wait can end early, so the caller must check the revision again. Cancelling one wait wakes
    /// all readers. After <see cref="End"/>, the method returns immediately.
    /// </remarks>
    public async Task WaitAboveAsync(ulong number, CancellationToken ct)
    {
        // Cancellation wakes the readers. Task.WaitAsync is not used, because it would resume on the
        // thread pool instead of the caller's scheduler.
        await using var registration = ct.UnsafeRegister(
            static state => ((PartitionProgress)state!).Wake(),
            this
        );
        await WaitForAdvance(number, ct);
        ct.ThrowIfCancellationRequested();
    }

    private Task WaitForAdvance(ulong number, CancellationToken ct)
    {
        Task advanced;
        lock (_gate)
        {
            _advanced ??= new TaskCompletionSource(
                TaskCreationOptions.RunContinuationsAsynchronously
            );
            advanced = _advanced.Task;
        }

        Interlocked.MemoryBarrier();
        return Last > number || ct.IsCancellationRequested || _hasEnded
            ? Task.CompletedTask
            : advanced;
    }

    /// <summary>
    /// Signals that no more commits will follow, because the engine is closing or the partition was
    /// deleted. Wakes all waiting readers. Later waits return immediately.
    /// </summary>
    public void End()
    {
        _hasEnded = true;

        // Pairs with the barrier in WaitForAdvance: either the waiting reader sees that _hasEnded is set,
        // or this thread sees the reader.
        Interlocked.MemoryBarrier();
        Wake();
    }

    private void Wake()
    {
        TaskCompletionSource? advanced;
        lock (_gate)
        {
            advanced = _advanced;
            _advanced = null;
        }

        advanced?.SetResult();
    }
}
