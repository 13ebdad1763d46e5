using Waverless.Apps;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// State of a trial start. The node that deploys a new version of an app first starts the version
/// itself. The version is activated only if this start succeeds.
/// </summary>
internal sealed class StartTrial
{
    private volatile bool _isOver;

    /// <summary>
    /// Whether the trial start has ended on this node.
    /// </summary>
    /// <remarks>
    /// A deployment waits until the nodes acknowledge the new version. This node may still have an
    /// acknowledgement from an earlier deployment that ran no trial. Its acknowledgement therefore
    /// counts only after the trial has ended.
    /// </remarks>
    public bool IsOver
    {
        get => _isOver;
        set => _isOver = value;
    }

    /// <summary>Whether the version has started on this node.</summary>
    public bool HasStarted { get; set; }

    /// <summary>
    /// The reason why the version cannot run on this node. Null if it can, or if that is not known
    /// yet.
    /// </summary>
    public AppRejectedException? Rejection { get; set; }
}
