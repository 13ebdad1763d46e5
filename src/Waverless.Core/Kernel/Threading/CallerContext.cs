namespace Waverless.Concurrency;

/// <summary>
/// Keeps the node's work off the <see cref="SynchronizationContext"/> of host code, such as the UI
/// thread of a desktop application. Each asynchronous method that host code can call starts with one of
/// these methods.
/// </summary>
/// <remarks>
/// Core cannot use <c>ConfigureAwait(false)</c>, because its continuations must stay on the injected
/// <see cref="TaskScheduler"/>. A caller without a context pays for one read of a thread-local field.
/// </remarks>
internal static class CallerContext
{
    /// <summary>
    /// Removes the context for the rest of an <c>async</c> method. The runtime restores the context
    /// when the method returns to its caller, so an iterator must call this after each <c>yield</c>.
    /// </summary>
    public static void Leave() => _ = Suspend();

    /// <summary>
    /// Removes the context until the result is disposed. For methods that are not <c>async</c>.
    /// </summary>
    public static Suspension Suspend()
    {
        var context = SynchronizationContext.Current;
        if (context is not null)
        {
            SynchronizationContext.SetSynchronizationContext(null);
        }

        return new Suspension(context);
    }

    /// <summary>Restores the caller's context when disposed.</summary>
    internal readonly ref struct Suspension(SynchronizationContext? context)
    {
        public void Dispose()
        {
            if (context is not null)
            {
                SynchronizationContext.SetSynchronizationContext(context);
            }
        }
    }
}
