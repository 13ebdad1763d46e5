namespace Waverless.Wasm.Engine;

/// <summary>
/// Indicates to the <see cref="EpochTicker"/> whether a guest context is running. Each context has
/// its own counter, so that starting a guest does not write to shared memory.
/// </summary>
internal sealed class GuestActivity
{
    // Odd while a guest is running. Only the thread that runs the guest writes this field.
    private long _counter;

    internal long Counter => Volatile.Read(ref _counter);

    internal bool IsRunning => (Counter & 1) != 0;

    /// <summary>
    /// Marks the guest as running. The increment is a full memory barrier, so that the caller then
    /// sees whether the <see cref="EpochTicker"/> is sleeping.
    /// </summary>
    internal void Begin() => Interlocked.Increment(ref _counter);

    internal void End() => Volatile.Write(ref _counter, _counter + 1);
}
