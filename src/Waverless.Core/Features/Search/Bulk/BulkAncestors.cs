using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Search;

/// <summary>Finds the child workflows that a bulk action must leave to their ancestors.</summary>
/// <remarks>A parent that sees its child end first runs its fallback.</remarks>
/// <param name="commits">Reads the parents.</param>
/// <param name="workflows">Locates the parents.</param>
/// <param name="action">The action.</param>
/// <param name="isMatch">Returns whether the search finds a workflow.</param>
internal sealed class BulkAncestors(
    CommitPipeline commits,
    NodeWorkflows workflows,
    BulkAction action,
    Predicate<Workflow> isMatch
)
{
    /// <summary>Number of parents and open calls that are remembered.</summary>
    private const int RememberedMax = 50_000;

    private readonly Dictionary<(FunctionAddress, string), Parent?> _parents = [];
    private int _remembered;

    public async ValueTask<bool> CoverAsync(Workflow run, CancellationToken ct)
    {
        if (action == BulkAction.Retry && run.State != WorkflowState.Failed)
        {
            return false;
        }

        for (var call = run.Parent; call is not null; )
        {
            if (await FindAsync(call, ct) is not { } parent)
            {
                return false;
            }

            // A stop reaches only the children for which the parent has an open call.
            var isCleanup = false;
            if (
                action != BulkAction.Retry
                && !parent.OpenCalls.TryGetValue(call.Step, out isCleanup)
            )
            {
                return false;
            }

            if (parent.IsChanged || (isCleanup && action == BulkAction.Cancel))
            {
                return true;
            }

            call = parent.Caller;
        }

        return false;
    }

    /// <summary>Returns the open calls of a run, and whether each belongs to clean-up.</summary>
    private static Dictionary<long, bool> OpenCallsOf(Workflow run, List<HistoryItem> history)
    {
        var lookup = new HistoryLookup(history).Update();

        // Earlier releases did not mark declared clean-up. No other call follows a cancellation.
        var cancelled = history.FindIndex(item => item.Kind == HistoryKind.Cancelled);
        var firstAfterCancel =
            cancelled < 0
                ? null
                : history.Skip(cancelled).FirstOrDefault(item => item.IsStep)?.Step;
        return run
            .EarlierCalls.Where(call => !lookup.HasEnded(call))
            .Concat(lookup.FindOpenCalls())
            .ToDictionary(
                call => call.Step,
                call =>
                    call is { IsInCleanup: true } or { Cleanup: > 0 }
                    || call.Step > run.Undone?.Last
                    || call.Step >= firstAfterCancel
            );
    }

    private async ValueTask<Parent?> FindAsync(ReplyAddress call, CancellationToken ct)
    {
        if (_parents.TryGetValue((call.Workflow, call.Id), out var parent))
        {
            return parent;
        }

        if (_remembered > RememberedMax)
        {
            _parents.Clear();
            _remembered = 0;
        }

        parent = commits.Catalog.Apps.ContainsKey(call.Workflow.App)
            ? await ReadAsync(call, ct)
            : null;
        _remembered += 1 + (parent?.OpenCalls.Count ?? 0);
        return _parents[(call.Workflow, call.Id)] = parent;
    }

    private async ValueTask<Parent?> ReadAsync(ReplyAddress call, CancellationToken ct)
    {
        var location = await workflows.LocationOf(call.Workflow, call.Id).ReadAsync(ct);
        if (location.Status is not { } run)
        {
            return null;
        }

        if (action == BulkAction.Retry)
        {
            return new(run.State == WorkflowState.Failed && isMatch(run), run.Parent, []);
        }

        var records = new WorkflowRecords(call.Workflow.Function, call.Id);
        return run.HasEnded
            ? null
            : new(
                isMatch(run),
                run.Parent,
                OpenCallsOf(run, await records.LoadAsync(new(commits.Engine, location.Home), ct))
            );
    }

    /// <param name="IsChanged">Whether the workflow matches, and the action applies to it.</param>
    /// <param name="Caller">Its own parent. Null if it has none.</param>
    /// <param name="OpenCalls">See <see cref="OpenCallsOf"/>.</param>
    private sealed record Parent(
        bool IsChanged,
        ReplyAddress? Caller,
        Dictionary<long, bool> OpenCalls
    );
}
