using System.Diagnostics;

namespace Waverless.Hosting.Threads;

/// <summary>How an event uses a thread that it occupies.</summary>
internal enum ThreadUse
{
    /// <summary>The thread waits until its function may use another processor.</summary>
    Waiting,

    /// <summary>The thread uses a processor, or has not been sampled yet.</summary>
    Computing,

    /// <summary>The thread has computed for so long that other events do not wait for it.</summary>
    ComputingLong,

    /// <summary>The thread sleeps, or waits for a lock, a task or I/O.</summary>
    Blocked,
}

/// <summary>A thread of the .NET thread pool that has run the code of an event.</summary>
/// <remarks>
/// A stretch is the time for which the thread runs such code without returning. A short stretch takes no
/// lock. A long one is counted, and <see cref="EventThreads.Lock"/> then protects the properties.
/// </remarks>
internal sealed class PoolThread
{
    private static readonly Lock Registration = new();
    private static volatile PoolThread[] s_all = [];

    [ThreadStatic]
    private static PoolThread? t_current;

    private readonly Thread _thread = Thread.CurrentThread;
    private readonly string? _statusFile = FindStatusFile();
    private readonly ThreadParker _parker = new();
    private volatile FunctionThreads.Run? _run;
    private volatile bool _isParked;
    private long _since;
    private long _nextSample;
    private int _idleSamples;

    public static PoolThread[] All => s_all;

    /// <summary>Null if the current thread has never run the code of an event.</summary>
    public static PoolThread? Current => t_current;

    /// <summary>The invocation of the current stretch. Null between stretches.</summary>
    public FunctionThreads.Run? Run => _run;

    /// <summary>Timestamp of the stretch's start. Negated if it is counted, 0 between stretches.</summary>
    public long Since => Volatile.Read(ref _since);

    public ThreadUse Use { get; set; }

    /// <summary>Time for which the stretch was seen computing.</summary>
    public TimeSpan Computed { get; set; }

    /// <summary>Whether the thread is in a wait of .NET, as opposed to a call of the system.</summary>
    public bool IsInManagedWait =>
        (_thread.ThreadState & System.Threading.ThreadState.WaitSleepJoin) != 0;

    /// <summary>Registers the current thread. Returns null if it does not belong to the pool.</summary>
    public static PoolThread? Register()
    {
        if (!Thread.CurrentThread.IsThreadPoolThread)
        {
            return null;
        }

        var created = new PoolThread();
        lock (Registration)
        {
            s_all = [.. Array.FindAll(s_all, static one => one._thread.IsAlive), created];
        }

        return t_current = created;
    }

    public void Begin(FunctionThreads.Run run)
    {
        _run = run;
        Interlocked.Exchange(ref _since, Stopwatch.GetTimestamp());
    }

    /// <summary>Marks a stretch as counted. Returns false if the stretch has ended.</summary>
    public bool TryCount(long since)
    {
        if (Interlocked.CompareExchange(ref _since, -since, since) != since)
        {
            return false;
        }

        (Computed, _nextSample, _idleSamples) = (TimeSpan.Zero, 0, 0);
        return true;
    }

    /// <summary>Ends the stretch, if there is one.</summary>
    public void End()
    {
        if (_run is { } run)
        {
            var since = Interlocked.Exchange(ref _since, 0);
            _run = null;
            run.Function.OnStretchEnded(this, run, since);
        }
    }

    public void PrepareToPark()
    {
        _parker.Reset();
        _isParked = true;
    }

    /// <summary>Sleeps until <see cref="Wake"/> is called. The stretch starts after the sleep.</summary>
    public void Park()
    {
        _parker.Wait(Timeout.InfiniteTimeSpan);
        Volatile.Write(ref _since, -Stopwatch.GetTimestamp());
        _isParked = false;
    }

    public void Wake() => _parker.Wake();

    /// <summary>Samples whether the function's code blocks the thread.</summary>
    /// <param name="now">Current timestamp.</param>
    /// <param name="isProcessBusy">The estimate if the system does not report a thread's state.</param>
    public bool IsBlocked(long now, Func<bool> isProcessBusy)
    {
        if (_isParked)
        {
            return false;
        }

        if (IsInManagedWait || now < _nextSample)
        {
            return true;
        }

        // A single sample can be a pause of the garbage collector.
        _idleSamples = (ReadIsRunnable() ?? isProcessBusy()) ? 0 : _idleSamples + 1;
        if (_idleSamples < 2)
        {
            return _idleSamples > 0 && Use == ThreadUse.Blocked;
        }

        // A sample takes three system calls, so long waits are sampled less often.
        _nextSample = now + (Stopwatch.Frequency / 1_000 << Math.Min(_idleSamples, 8));
        return true;
    }

    private static string? FindStatusFile()
    {
        try
        {
            return
                OperatingSystem.IsLinux()
                && new FileInfo("/proc/thread-self").LinkTarget is { } task
                ? $"/proc/{task}/stat"
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private bool? ReadIsRunnable()
    {
        if (_statusFile is null)
        {
            return null;
        }

        try
        {
            // The line starts with "id (name) state".
            Span<byte> line = stackalloc byte[64];
            using var file = File.OpenHandle(_statusFile);
            line = line[..RandomAccess.Read(file, line, 0)];
            return line[(line.LastIndexOf((byte)')') + 1)..].StartsWith(" R"u8);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
