using System.Collections.Concurrent;

namespace Waverless.Testing.Records;

/// <summary>Tracks the threads that execute code of a host's invocations. Thread-safe.</summary>
internal sealed class FunctionThreads
{
    private static readonly AsyncLocal<FunctionThreads?> _current = new(OnSwitch);

    private readonly ConcurrentDictionary<Thread, bool> _threads = new();
    private long _switches;

    /// <summary>Whether the current code runs inside a function invocation.</summary>
    public static bool IsInFunction => _current.Value is not null;

    /// <summary>Number of times that a thread has entered or left an invocation.</summary>
    public long Switches => Volatile.Read(ref _switches);

    /// <summary>Whether a thread is inside an invocation, and is not blocked.</summary>
    public bool IsComputing =>
        _threads.Keys.Any(thread =>
            (thread.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) == 0
        );

    /// <summary>Marks the current asynchronous flow as an invocation.</summary>
    public void Enter() => _current.Value = this;

    private static void OnSwitch(AsyncLocalValueChangedArgs<FunctionThreads?> change)
    {
        var thread = Thread.CurrentThread;
        if (change.PreviousValue is { } left && left._threads.TryRemove(thread, out _))
        {
            Interlocked.Increment(ref left._switches);
        }

        // A thread that a function has started can outlive it, and can wait in native code.
        if (
            change.CurrentValue is { } entered
            && (thread.IsThreadPoolThread || !change.ThreadContextChanged)
        )
        {
            entered._threads[thread] = true;
            Interlocked.Increment(ref entered._switches);
        }
    }
}
