using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Decides on which node of a cluster a call runs. Thread-safe.</summary>
internal interface ICallRouter
{
    /// <summary>Decides whether a call runs on this node, runs on another node, or is rejected.</summary>
    /// <param name="function">Function that is called.</param>
    /// <param name="route">Other properties of the call.</param>
    CallPlace PlaceOf(DeployedFunction function, in CallRoute route);

    /// <summary>Returns why a call, or an event of this node's partitions, runs on this node.</summary>
    PlacementReason Explain(DeployedFunction function, Invocation call);

    /// <summary>
    /// Runs a call on another node. If an attempt fails and the call can be repeated safely, tries
    /// further nodes.
    /// </summary>
    /// <param name="place">Node to try first, or the reason why there is none.</param>
    /// <param name="function">Function that is called.</param>
    /// <param name="caller">
    /// Function that makes the call. Null if the call comes from outside.
    /// </param>
    /// <param name="request">The call.</param>
    /// <param name="ct">Cancelled when the caller disconnects.</param>
    ValueTask<ForwardedCall> ForwardAsync(
        CallPlace place,
        DeployedFunction function,
        Caller? caller,
        InvocationRequest request,
        CancellationToken ct
    );
}
