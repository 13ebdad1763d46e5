using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Selects the cluster node for an event and runs events on other nodes.</summary>
internal interface IEventPlacer
{
    /// <summary>Returns the node on which an event of a partition must run.</summary>
    CallPlace PlaceOf(
        DeployedFunction function,
        PartitionId home,
        EventRecord record,
        FunctionQueue queue
    );

    /// <summary>Returns whether other nodes can take events that wait on this node.</summary>
    bool CanSpread(DeployedFunction function);

    /// <summary>Returns the number of nodes that may run a function.</summary>
    int CountNodes(DeployedFunction function);

    /// <summary>Returns all workers that have a function and match its affinity.</summary>
    /// <returns>Null while this node has not learned the members after its start.</returns>
    List<NodeId>? NodesOf(DeployedFunction function);

    /// <summary>Returns whether the events of a function must not run on this node.</summary>
    bool MustRunRemotely(DeployedFunction function);

    /// <summary>
    /// Runs an event on another node. If that node fails, tries a limited number of other nodes.
    /// </summary>
    /// <param name="place">Node to try first.</param>
    /// <param name="function">Function to run.</param>
    /// <param name="storedName">
    /// Name under which the event is stored. It is a former name if the function was renamed.
    /// </param>
    /// <param name="pending">The event. This method sets its <c>MayHaveDuplicate</c> property.</param>
    /// <param name="home">Partition of the event.</param>
    /// <param name="handout">Null unless <paramref name="place"/> is the only node to try.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>Outcome of the event. Null if the event must run on this node.</returns>
    ValueTask<FunctionOutcome?> RunAsync(
        CallPlace place,
        DeployedFunction function,
        string storedName,
        PendingEvent pending,
        PartitionId home,
        EventHandout? handout,
        CancellationToken ct
    );
}
