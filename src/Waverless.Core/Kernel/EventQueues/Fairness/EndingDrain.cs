namespace Waverless.Events;

/// <summary>Leaves the events of a run's last commit to the drain that is about to become free.</summary>
/// <remarks>A chain of messages would otherwise change its thread with each hop.</remarks>
internal static class EndingDrain
{
    [ThreadStatic]
    private static object? t_queue;

    [ThreadStatic]
    private static bool t_hasNews;

    /// <summary>Begins the synchronous part of a commit after which no code of the function runs.</summary>
    public static void Begin(object queue) => t_queue = queue;

    /// <summary>Ends that part. Returns whether a change of the queue has started no drain.</summary>
    public static bool End()
    {
        var hasNews = t_hasNews;
        t_queue = null;
        t_hasNews = false;
        return hasNews;
    }

    /// <summary>Returns whether this thread will look at a queue that it has just changed.</summary>
    public static bool TryDefer(object queue)
    {
        t_hasNews |= t_queue == queue;
        return t_queue == queue;
    }
}
