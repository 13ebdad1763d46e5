namespace Waverless.Scheduling.Characters;

/// <summary>
/// Records how often and how soon after its start a function triggers another function.
/// </summary>
/// <param name="target">The hash of the triggered function.</param>
/// <param name="app">The hash of the app of the triggered function.</param>
internal sealed class Edge(ulong target, ulong app)
{
    public ulong Target => target;

    public ulong App => app;

    /// <summary>Whether a run on this node has called the target, and has waited for its result.</summary>
    public bool IsCall { get; set; }

    /// <summary>
    /// Microseconds from the start of the function until it triggers the target function. Contains
    /// one value for each time that the target was triggered.
    /// </summary>
    public Series Delay { get; } = new();
}
