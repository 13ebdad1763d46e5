using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Async;

/// <summary>The instants of the monotonic clock for which a guest waits.</summary>
internal sealed class LoopTimers(GuestContext guest)
{
    private readonly SortedDictionary<(ulong Instant, long Number), HostTask<bool>> _timers = [];
    private long _lastNumber;

    internal int Count => _timers.Count;

    internal bool IsEmpty => _timers.Count == 0;

    /// <summary>Milliseconds until the first instant.</summary>
    internal double MillisecondsLeft =>
        IsEmpty ? double.PositiveInfinity : (double)((Int128)First.Instant - Now) / 1e6;

    private ulong Now => WasiClock.Now(guest, WasiClock.Monotonic)!.Value;

    private (ulong Instant, long Number) First => _timers.Keys.First();

    /// <summary>Waits for an instant. Returns false if the loop's thread cancels the token.</summary>
    internal async HostTask<bool> WaitAsync(ulong instant, CancellationToken ct)
    {
        if (instant <= Now)
        {
            return true;
        }

        var key = (instant, ++_lastNumber);
        var timer = _timers[key] = new();
        using var registration = ct.UnsafeRegister(_ => Complete(key, isDue: false), null);
        return await timer;
    }

    internal void CompleteDue()
    {
        while (!IsEmpty && First.Instant <= Now)
        {
            Complete(First, isDue: true);
        }
    }

    private void Complete((ulong, long) key, bool isDue)
    {
        if (_timers.Remove(key, out var timer))
        {
            timer.SetResult(isDue);
        }
    }
}
