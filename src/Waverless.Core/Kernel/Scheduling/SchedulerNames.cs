namespace Waverless.Scheduling;

/// <summary>The names of the built-in schedulers.</summary>
internal static class SchedulerNames
{
    /// <summary>Selects a random node. All nodes have the same probability.</summary>
    public const string Random = "random";

    /// <summary>
    /// Selects the same node for the same key or function. All nodes have the same weight.
    /// </summary>
    public const string Hash = "hash";

    /// <summary>
    /// Selects the same node for the same key or function. Each node receives a share of the keys and
    /// functions that is proportional to its weight.
    /// </summary>
    public const string Straw2 = "straw2";

    /// <summary>Selects the less loaded of two random nodes.</summary>
    public const string LeastLoaded = "least-loaded";

    /// <summary>
    /// Selects the node that owns the invocation's partition. If that node is unavailable, selects the
    /// node where the request arrived.
    /// </summary>
    public const string Locality = "locality";

    /// <summary>
    /// Selects the node with the lowest expected response time. Considers the location of the data,
    /// warm instances and load. This is the default.
    /// </summary>
    public const string Adaptive = "adaptive";
}
