using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Workflows;

namespace Waverless.Hosting;

/// <summary>
/// Components that a test supplies to a node. The package <c>Waverless.Testing</c> registers them.
/// </summary>
internal sealed record NodeProbe
{
    /// <summary>Counts the calls, events and background tasks that are running on the node.</summary>
    public required NodeActivity Activity { get; init; }

    /// <summary>Observer that is notified of the node's invocations and events.</summary>
    public required IInvocationObserver Observer { get; init; }

    /// <summary>Receives each workflow that fails or gets stuck.</summary>
    public Action<Workflow>? WorkflowFailed { get; init; }

    /// <summary>
    /// Clock for the short delays between attempts, which must elapse even while the node's test clock is
    /// stopped.
    /// </summary>
    public required TimeProvider DelayClock { get; init; }

    /// <summary>Source of the node's random numbers, such as those of retry delays.</summary>
    public required Random Random { get; init; }
}
