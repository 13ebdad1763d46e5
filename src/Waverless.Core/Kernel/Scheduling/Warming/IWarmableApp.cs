namespace Waverless.Scheduling;

/// <summary>
/// Optional interface of a loaded app whose instances are slow to start, such as processes. The node
/// warms such an app before its timers and delayed messages are due, learns its idle times, and counts
/// its memory against the budget for warm apps.
/// </summary>
/// <remarks>
/// The node starts instances with <c>ILoadedApp.WarmAsync</c>, and unloads the app by passing 0 to
/// <c>ILoadedApp.TrimAsync</c>. If the app's traits have an idle timeout, the node applies that timeout
/// instead of the learned idle times. All members must be thread-safe, return at once and not throw.
/// </remarks>
public interface IWarmableApp
{
    /// <summary>
    /// Whether at least one instance has started and is still running. A start in advance counts as
    /// failed if this property is false afterwards.
    /// </summary>
    bool IsWarm { get; }

    /// <summary>
    /// Bytes of memory that all instances use together. 0 if unknown, in which case the node assumes
    /// 64 MiB. The node reads this property every few seconds while the app is warm.
    /// </summary>
    long MemoryBytes { get; }

    /// <summary>
    /// Duration of the last start of an instance. Null if unknown, which is the default. The node then
    /// measures only the starts that the node has requested.
    /// </summary>
    TimeSpan? StartDuration => null;

    /// <summary>
    /// Suspends or resumes the runtime's own idle timeout. The default implementation does nothing,
    /// which is correct for a runtime that stops instances only on the node's request.
    /// </summary>
    /// <param name="isHeld">Whether the node expects a call, so that idle instances must stay.</param>
    void Hold(bool isHeld) { }
}
