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
    /// Whether the trial has ended on this node. Until then, the deployment ignores this node's
    /// acknowledgement. The acknowledgement could be left over from an earlier deployment that ran no
    /// trial.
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
    public AppRejectedException? Rejection { get; set; }
}
