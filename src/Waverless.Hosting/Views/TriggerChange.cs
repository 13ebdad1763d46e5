using System.Globalization;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>
/// Pauses or resumes a node's triggers, or waits until the node has applied a cluster-wide pause or
/// resume command. Repeating a request has no further effect.
/// </summary>
/// <remarks>This view changes the node's state, so only other nodes can request it.</remarks>
internal sealed class TriggerChange(Node node, TimeProvider time)
    : MergedView<TriggersReport, TriggersInfo>(ViewName)
{
    public const string ViewName = "triggers/change";

    /// <summary>
    /// Argument that pauses (true) or resumes (false) the triggers of this node only.
    /// </summary>
    private const string Pause = "pause";

    /// <summary>
    /// Name of the argument that identifies a cluster-wide pause or resume command by its revision.
    /// </summary>
    private const string Revision = "said";

    /// <summary>
    /// Maximum time to wait until this node has applied a cluster-wide pause or resume command. After
    /// this time, the node returns its current state.
    /// </summary>
    private static readonly TimeSpan ApplyTimeout = TimeSpan.FromSeconds(5);

    public override bool IsPublic => false;

    /// <summary>Returns a query that pauses or resumes the triggers of one node.</summary>
    public static ViewQuery ForNode(ViewQuery query, bool pause) => query.With(Pause, $"{pause}");

    /// <summary>
    /// Creates a query for the trigger state of each node. <paramref name="said"/> is the revision of
    /// a cluster-wide pause or resume command. Each node first waits until it has applied that
    /// command, but no longer than <see cref="ApplyTimeout"/>.
    /// </summary>
    public static ViewQuery ForCluster(ulong said) => ViewQuery.Empty.With(Revision, $"{said}");

    protected override async ValueTask<ViewResult<TriggersReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        if (bool.TryParse(query[Pause], out var pause))
        {
            await (pause ? node.Triggers.PauseAsync(ct) : node.Triggers.ResumeAsync(ct));
        }
        else if (
            ulong.TryParse(query[Revision], CultureInfo.InvariantCulture, out var said)
            && node.Cluster?.Triggers is { } triggers
        )
        {
            using var over = new CancellationTokenSource(ApplyTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, over.Token);
            try
            {
                await triggers.WaitAppliedAsync(said, either.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                // The wait has timed out. The response shows that the node has not applied the change
                // yet.
            }
        }

        return new TriggersReport(node.Triggers.ArePaused);
    }

    protected override TriggersInfo Merge(Reports<TriggersReport> reports, ViewQuery query) =>
        TriggersView.Merge(reports);
}
