using System.Diagnostics;
using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Events;
using Waverless.History;

namespace Waverless.Invocations;

/// <summary>
/// Describes the end of an invocation for metrics, traces and the history. Created once per
/// invocation, with a single read of the clock. Valid only during the notification.
/// </summary>
internal readonly ref struct InvocationEnd
{
    /// <summary>Function that ran.</summary>
    public required DeployedFunction Function { get; init; }

    /// <summary>The invocation.</summary>
    public required Invocation Call { get; init; }

    /// <summary>Result of the run.</summary>
    public required InvocationResult Result { get; init; }

    /// <summary>Whether middleware has given the caller a response in place of the failure.</summary>
    public bool IsHandled { get; init; }

    /// <summary>Whether the commit had a conflict. The function then runs again.</summary>
    public bool IsConflict { get; init; }

    /// <summary>Timestamp of the end on the node's clock.</summary>
    public required long At { get; init; }

    /// <summary>Duration in ticks of the node's clock.</summary>
    public required long Ticks { get; init; }

    /// <summary>Duration in microseconds.</summary>
    public required double Micros { get; init; }

    /// <summary>Whether the invocation was a cold start.</summary>
    public bool IsCold { get; init; }

    /// <summary>Whether a synchronous function blocked its thread to wait for a host call.</summary>
    public bool HasWaited { get; init; }

    /// <summary>
    /// Span of the invocation, which has not been stopped yet. Null if it is not traced.
    /// </summary>
    public Activity? Activity { get; init; }

    /// <summary>Amount of data that the invocation exchanged with partitions.</summary>
    public HostTraffic Traffic { get; init; }

    /// <summary>Bytes of keys and values that other nodes have sent for the run.</summary>
    public long FetchedBytes { get; init; }

    /// <summary>Why another node has sent the event. Null for all other work.</summary>
    public PlacementReason? SentFor { get; init; }

    /// <summary>The keys that the run has read or written.</summary>
    public UsedKeys Keys { get; init; }

    /// <summary>The apps whose injected stores the run has used.</summary>
    public UsedKeys Stores { get; init; }

    /// <summary>Trace id and span id of the invocation.</summary>
    public TraceRef Trace { get; init; }

    /// <summary>
    /// First log lines of the invocation. Null if there are none or they are not recorded.
    /// </summary>
    public IReadOnlyList<HistoryLine>? Lines { get; init; }

    /// <summary>Bytes of a streamed payload. Null if the function has not buffered a stream.</summary>
    public StrongBox<Payload>? Buffered { get; init; }

    /// <summary>Returns why the invocation ran on this node. The router is null on a single node.</summary>
    public PlacementReason PlacementBy(ICallRouter? router) =>
        SentFor ?? router?.Explain(Function, Call) ?? PlacementReason.Unknown;
}
