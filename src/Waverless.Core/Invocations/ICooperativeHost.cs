namespace Waverless.Invocations;

/// <summary>
/// A host whose guests take turns on the available processors. Runtimes that can interrupt running
/// code call <see cref="Yield"/> periodically.
/// </summary>
internal interface ICooperativeHost
{
    /// <summary>
    /// Lets other guests run if any are waiting. Returns when the current guest can continue.
    /// </summary>
    void Yield();
}
