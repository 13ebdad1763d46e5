using Waverless.Apps;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// The trial start of a new version on the node that deploys it. The version is activated only
/// after it has started there.
/// </summary>
internal sealed class StartTrial
{
    private volatile bool _isOver;

    /// <summary>
    /// Whether this node has reported the result of this trial. A report for an earlier deployment of
    /// the same version does not count, because that deployment may not have started the version.
    /// </summary>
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
    public AppRejectedException? Refusal { get; set; }
}
