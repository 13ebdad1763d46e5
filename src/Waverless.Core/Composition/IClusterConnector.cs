using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Scheduling.Warming;

namespace Waverless.Nodes;

/// <summary>Creates the cluster connection of a node that is being built.</summary>
internal interface IClusterConnector
{
    /// <summary>
    /// Creates the connection. It sends and receives nothing until it is started.
    /// </summary>
    /// <param name="parts">Dependencies of the node. The engine is the node's own store.</param>
    /// <param name="catalog">Apps that are deployed on the node.</param>
    /// <param name="bootId">Identifies this run of the node.</param>
    /// <param name="warming">Provides the node's load and function statistics.</param>
    /// <param name="spans">Records the spans of calls that run on other nodes.</param>
    /// <param name="tasks">Runs background work.</param>
    IClusterConnection Connect(
        NodeParts parts,
        AppCatalog catalog,
        ulong bootId,
        AppWarming warming,
        InvocationSpans spans,
        BackgroundTasks tasks
    );
}
