namespace Waverless.Hosting.Threads;

/// <summary>Blocks one thread until it may run work or must exit.</summary>
/// <remarks>
/// Each <see cref="Reset"/> is followed by exactly one wake-up signal. The thread must consume the
/// signal. Otherwise, its next wait would end too early.
/// </remarks>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "The event allocates a kernel handle only if its WaitHandle is used."
)]
internal sealed class ThreadParker
{
    // A short spin covers the gap between two events without blocking the core for long.
    private const int SpinCount = 20;

    private readonly ManualResetEventSlim _woken = new(false, SpinCount);

    /// <summary>
    /// Whether the thread was woken so that it exits. In that case, the thread has no permit to run
    /// work.
    /// </summary>
    public bool IsDismissed { get; private set; }

    /// <summary>
    /// Whether the thread was woken in advance for work that has not arrived yet. Set this property
    /// only while holding the lock of the <see cref="GuestThreads"/> instance.
    /// </summary>
    public bool IsSpinner { get; set; }

    /// <summary>
    /// Sleeps until the thread is woken. Returns false if the timeout has passed first.
    /// </summary>
    public bool Wait(TimeSpan timeout) => _woken.Wait(timeout);

    public void Wake() => _woken.Set();

    public void Dismiss()
    {
        IsDismissed = true;
        _woken.Set();
    }

    public void Reset() => _woken.Reset();
}
