namespace Waverless.Concurrency;

/// <summary>Work that runs on a dedicated thread.</summary>
internal interface IThreadWork
{
    ThreadShare Share => default;

    /// <summary>Runs the work. Must not throw.</summary>
    void Run();
}

/// <summary>
/// Provides threads for functions that run synchronously (guests), because the core library creates
/// no threads itself.
/// </summary>
/// <remarks>
/// Guest threads have large stacks. Both their total number and the number that run at once are
/// limited. Short functions can also run on the caller's thread.
/// </remarks>
internal interface IGuestThreads
{
    /// <summary>
    /// Number of processor permits. A guest thread needs a permit to run, so this number limits how
    /// many guests run at once.
    /// </summary>
    int Slots => 1;

    /// <summary>Maximum number of threads.</summary>
    int ThreadsMax => int.MaxValue;

    /// <summary>Whether a function gets a thread even if other functions have all regular threads.</summary>
    bool HasSpareThreads => false;

    /// <summary>Number of processor permits in use.</summary>
    int Active => 0;

    /// <summary>Number of queued work items.</summary>
    int Queued => 0;

    /// <summary>Whether several computing guests per processor are waiting for their next slice.</summary>
    bool IsCrowded => false;

    /// <summary>Whether the current thread is a guest thread.</summary>
    bool IsGuestThread { get; }

    /// <summary>
    /// Requests permission to run a short guest on the current thread. The number of such guests is
    /// limited to the number of processor cores.
    /// </summary>
    bool TryEnterInline();

    /// <summary>Releases the permission from <see cref="TryEnterInline"/>.</summary>
    void ExitInline();

    /// <summary>Queues work. Returns false if the queue is full.</summary>
    bool TryQueue(IThreadWork work);

    /// <summary>
    /// Signals that work is expected within a fraction of a millisecond. A sleeping thread wakes up
    /// and polls briefly. Has no effect if no thread is sleeping.
    /// </summary>
    void ExpectWork() { }

    /// <summary>
    /// Releases the processor permit of the current guest thread, which is about to wait.
    /// </summary>
    void BeginWait();

    /// <summary>Acquires a processor permit after a wait. Blocks until one is available.</summary>
    void EndWait();

    /// <summary>
    /// Lets a waiting guest thread run by giving it the current thread's processor permit. Returns
    /// when the current thread has a permit again.
    /// </summary>
    void Yield() { }
}
