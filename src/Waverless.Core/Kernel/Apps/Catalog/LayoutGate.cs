using Waverless.Concurrency;

namespace Waverless.Apps;

/// <summary>
/// Pauses the work of an app on this node while its layout changes or the app is removed. Thread-safe.
/// </summary>
internal sealed class LayoutGate
{
    /// <summary>Maximum time for which a caller waits for the new layout.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    private volatile Pause? _pause;
    private volatile bool _isChanging;
    private int _holds;

    /// <summary>Whether the layout may change soon, or is changing.</summary>
    public bool IsChanging
    {
        get => _isChanging;
        set => _isChanging = value;
    }

    /// <summary>Clock for the waits. Set before the gate first closes or changes.</summary>
    public TimeProvider? Time { get; set; }

    /// <summary>Epoch of the stored layout. 0 until the node has read it.</summary>
    public uint Epoch { get; set; }

    /// <summary>Number of partitions that can have data. 0 until the node has read the layout.</summary>
    public int Involved { get; set; }

    public bool IsOpen => _pause is null;

    /// <summary>Whether new calls are rejected, because the app is about to be removed.</summary>
    public bool IsDraining
    {
        get => Volatile.Read(ref field);
        set => Interlocked.Exchange(ref field, value);
    }

    /// <summary>Whether the app is removed and still has data.</summary>
    public bool IsRemoved
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The <see cref="AppGeneration"/> that this node has applied last.</summary>
    public long Generation
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = AppGeneration.First;

    /// <summary>Whether events and timers must wait.</summary>
    public bool HoldsWork => !IsOpen || IsDraining || IsRemoved || Volatile.Read(ref _holds) > 0;

    /// <summary>Holds events and timers until <see cref="Release"/> is called.</summary>
    public void Hold() => Interlocked.Increment(ref _holds);

    public void Release() => Interlocked.Decrement(ref _holds);

    public void Close(string reason) =>
        _pause = new Pause(
            reason,
            _pause?.Ended ?? new(TaskCreationOptions.RunContinuationsAsynchronously)
        );

    public void Open() => Interlocked.Exchange(ref _pause, null)?.Ended.SetResult();

    /// <summary>Waits until the gate is open. Returns null, or an error after a timeout.</summary>
    public async ValueTask<string?> WaitAsync(TimeSpan? timeout, CancellationToken ct)
    {
        if (_pause is not { } pause)
        {
            return null;
        }

        try
        {
            await pause.Ended.Task.WithinAsync(
                timeout >= TimeSpan.Zero && timeout < WaitTimeout ? timeout.Value : WaitTimeout,
                Time!,
                ct
            );
            return null;
        }
        catch (TimeoutException)
        {
            return $"{(_pause ?? pause).Reason} Try again later.";
        }
    }

    /// <summary>
    /// Waits a moment before an operation that an outdated layout has routed is repeated. Returns false if
    /// <see cref="WaitTimeout"/> has passed since the given timestamp.
    /// </summary>
    public async ValueTask<bool> TryDelayAsync(long since)
    {
        await Task.Delay(RetryDelay, Time!);
        return Time!.GetElapsedTime(since) < WaitTimeout;
    }

    private sealed record Pause(string Reason, TaskCompletionSource Ended);
}
