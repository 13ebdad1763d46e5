using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Repartitioning;

/// <summary>Begins, continues and cancels a repartitioning. Runs on the owner of partition 0.</summary>
internal sealed class LayoutLeader(LayoutParts parts, LayoutStore store)
{
    /// <summary>Returns the next plan, or null if the plan stays.</summary>
    public async Task<LayoutPlan?> DecideAsync(LayoutPlan plan, DeployedApp app)
    {
        var needed = plan.Layout.NeededBy(app.Manifest);
        var isAgreed = parts.Peers?.OtherVersionsOf(app).Any() != true;
        if (plan.Step == LayoutStep.None)
        {
            return isAgreed ? plan with { Step = LayoutStep.Prepare, Other = needed } : null;
        }

        if (
            plan.Step is LayoutStep.Prepare or LayoutStep.Copy
            && !(isAgreed && needed.IsSameAs(plan.Other))
        )
        {
            // The pause waits for the end of a rolling update, which may also cancel the change.
            return isAgreed ? plan with { Step = LayoutStep.Undo } : null;
        }

        var reports = await store.ReadReportsAsync(plan);
        if (Array.IndexOf(reports, null) is >= 0 and var unfinished)
        {
            // A partition that cannot be reached shows in the node's health.
            await store.ReadFenceAsync(unfinished, plan);
            return null;
        }

        if (plan.Step == LayoutStep.Copy)
        {
            // The app would stay paused for as long as a partition is unavailable.
            await reports
                .Select((_, partition) => store.ReadFenceAsync(partition, plan))
                .AllEndedAsync();
        }

        var next = plan.Next(parts.Tasks.NowMs);
        return plan.Step == LayoutStep.Freeze
            ? next with
            {
                Frozen = await FrozenReport.CombineAsync(store, parts.Plugins, reports!),
            }
            : next;
    }
}
