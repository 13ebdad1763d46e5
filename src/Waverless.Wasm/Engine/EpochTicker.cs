using Waverless.Wasm.Native;

namespace Waverless.Wasm.Engine;

/// <summary>
/// Increments the engine's epoch every <see cref="Period"/> while guests are running, so that they
/// check their deadline and cancellation. The ticker sleeps when no guest has run for a while, so
/// that it uses no processor time on an idle node.
/// </summary>
internal sealed class EpochTicker : IDisposable
{
    /// <summary>
    /// Interval between two epoch increments. This is also the longest delay before a running guest
    /// detects that its deadline has passed.
    /// </summary>
    internal static readonly TimeSpan Period = TimeSpan.FromMilliseconds(5);

    private const int IdleTicksBeforePark = 40;

    private readonly nint _engine;
    private readonly Thread _thread;
    private readonly AutoResetEvent _wake = new(initialState: false);
    private readonly Lock _gate = new();
    private readonly HashSet<GuestActivity> _activities = [];
    private volatile nint _overflow;
    private long _lastSum;
    private volatile bool _parked;
    private volatile bool _stopping;

    internal EpochTicker(nint engine)
    {
        _engine = engine;
        _thread = new Thread(Run) { IsBackground = true, Name = "waverless wasm epoch" };
        _thread.Start();
    }

    internal bool IsParked => _parked;

    /// <summary>A second engine whose guests use the same contexts. 0 if there is none.</summary>
    internal nint Overflow
    {
        get => _overflow;
        set => _overflow = value;
    }

    internal void Add(GuestActivity activity)
    {
        lock (_gate)
        {
            _activities.Add(activity);
        }
    }

    internal void Remove(GuestActivity activity)
    {
        lock (_gate)
        {
            _activities.Remove(activity);
        }
    }

    /// <summary>
    /// Marks a guest as running. <paramref name="activity"/> must be registered with <see cref="Add"/>.
    /// </summary>
    internal void Enter(GuestActivity activity)
    {
        activity.Begin();
        if (_parked)
        {
            _wake.Set();
        }
    }

    public void Dispose()
    {
        _stopping = true;
        _wake.Set();
        _thread.Join();
        _wake.Dispose();
    }

    private void Run()
    {
        var idleTicks = 0;
        while (!_stopping)
        {
            idleTicks = IsActive() ? 0 : idleTicks + 1;
            if (idleTicks >= IdleTicksBeforePark)
            {
                Park();
                idleTicks = 0;
            }

            _wake.WaitOne(Period);
            EngineNative.IncrementEpoch(_engine);
            if (Overflow != 0)
            {
                EngineNative.IncrementEpoch(Overflow);
            }
        }
    }

    private void Park()
    {
        _parked = true;
        Interlocked.MemoryBarrier();

        // A guest that started before _parked was set will not wake the ticker. Check again whether a
        // guest is running.
        if (!IsActive() && !_stopping)
        {
            _wake.WaitOne();
        }

        _parked = false;
    }

    private bool IsActive()
    {
        lock (_gate)
        {
            long sum = 0;
            var running = false;
            foreach (var activity in _activities)
            {
                sum += activity.Counter;
                running |= activity.IsRunning;
            }

            var moved = sum != _lastSum;
            _lastSum = sum;
            return running || moved;
        }
    }
}
