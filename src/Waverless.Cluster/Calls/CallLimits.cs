namespace Waverless.Cluster.Calls;

/// <summary>Limits for calls between nodes.</summary>
internal static class CallLimits
{
    /// <summary>
    /// Maximum number of times a call is forwarded. Prevents endless forwarding when nodes disagree
    /// about the owner of a partition.
    /// </summary>
    public const int HopsMax = 4;

    /// <summary>
    /// Number of running invocations at which a function counts as busy on a node. A partition's
    /// owner may send the events of a busy function to other nodes. The count covers all
    /// invocations that share the function's concurrency limit.
    /// </summary>
    public const int BusyThreshold = 16;

    /// <summary>
    /// Maximum number of nodes that are asked in turn to run an event. If none of these nodes runs
    /// the event, the event waits.
    /// </summary>
    public const int EventNodesMax = 3;

    /// <summary>
    /// Maximum size of a payload that is sent in one message. Larger payloads are streamed.
    /// </summary>
    public const int MessageBytesMax = 64 * 1024;

    /// <summary>Maximum size of a response that is read into memory.</summary>
    public const long ResponseBytesMax = 64 * 1024 * 1024;

    /// <summary>Additional time for the response to arrive after the function's timeout.</summary>
    public static readonly TimeSpan ResponseGrace = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Extra time, in addition to the function's timeout, to wait for the node that runs an event.
    /// After this time, the node is considered lost, and the event may run on two nodes at once.
    /// </summary>
    public static readonly TimeSpan EventGrace = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Timeout of one request for the outcome of a function that is still running after its
    /// deadline.
    /// </summary>
    public static readonly TimeSpan OutcomeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum time that a node may be unresponsive while it runs a function whose deadline has
    /// passed. After this time, the node is considered lost.
    /// </summary>
    public static readonly TimeSpan UnresponsiveTimeout = TimeSpan.FromMinutes(1);
}
