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
    /// Number of running invocations at which a partition's owner counts as busy for a function.
    /// Only invocations that share the function's concurrency limit are counted. Further events for the
    /// function may then run on other nodes.
    /// </summary>
    public const int BusyAt = 16;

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
    public const long AnswerBytesMax = 64 * 1024 * 1024;

    /// <summary>Additional time for the response to arrive after the function's timeout.</summary>
    public static readonly TimeSpan AnswerGrace = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Time after a function's timeout within which the node that runs an event must respond.
    /// Otherwise, that node counts as lost, and the event may run twice at the same time.
    /// </summary>
    public static readonly TimeSpan EventGrace = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Timeout of one request for the outcome of a function that is still running after its
    /// deadline.
    /// </summary>
    public static readonly TimeSpan OutcomeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum time without a response from a node that runs an overdue function (a function that is
    /// past its deadline). After this time, the node counts as lost.
    /// </summary>
    public static readonly TimeSpan OutcomeSilenceMax = TimeSpan.FromMinutes(1);
}
