using Waverless.Search;
using static Waverless.Workflows.WorkflowState;

namespace Waverless.Workflows.Orders;

/// <summary>The rules that a deep run must cover. Each rule up to RetryKeepsEvents is a mutation.</summary>
internal enum OrderRule
{
    UndoneStepIsRepeated,
    UndoneStepGetsNewKey,
    OtherStepKeepsKey,
    FailedCompensation,
    UnnamedCompensation,
    WorkOfHandler,
    StepsAfterFailure,
    ChildIsLeftToAncestor,
    CleanupIsSpared,
    FailedChildIsReported,
    UnfinishedChild,
    RetryKeepsEvents,
    RepeatedRetry,
    Fallback,
    RetryAfterCancellation,
    CrashDuringWork,
    ShippedAfterRefund,
    StepsAreNamed,
}

/// <summary>The workflows of a case and the bulk actions on them, as the manual describes them.</summary>
internal sealed class OrderModel(OrderRule? mutation)
{
    public List<FlowModel> Flows { get; } = [];

    public PaymentProvider Provider { get; } = new();

    public HashSet<OrderRule> Covered { get; } = [];

    /// <summary>The tags of each order, which its descendants inherit.</summary>
    public Dictionary<string, string[]> Tags { get; } = [];

    /// <summary>Records a rule as covered. Returns false if the mutation breaks the rule.</summary>
    public bool Applies(OrderRule rule)
    {
        Covered.Add(rule);
        return rule != mutation;
    }

    public FlowModel Start(OrderPart program, FlowModel? parent)
    {
        var earlier = Flows.Count(flow => flow.Program.Name == program.Name);
        Flows.Add(new(this, $"{program.Name}#{earlier}", program, parent));
        return Flows[^1];
    }

    public void Settle()
    {
        List<WorkflowState> before;
        do
        {
            before = Flows.ConvertAll(flow => flow.State);
            Flows.FindAll(flow => flow.State == Running).ForEach(flow => flow.Advance());
        } while (!before.SequenceEqual(Flows.Select(flow => flow.State)));
    }

    public (int Total, int Left, List<string> Reported) Bulk(
        BulkAction action,
        WorkflowSearch search
    )
    {
        var matches = Flows.FindAll(flow =>
            flow.State == (action == BulkAction.Retry ? Failed : Running)
            && flow.State == (search.State ?? flow.State)
            && flow.Program.App == (search.App ?? flow.Program.App)
            && search.Tags.All(Tags[flow.Order.Program.Name].Contains)
        );
        var items = matches.FindAll(flow =>
            !(flow.Ancestors.Any(matches.Contains) && Applies(OrderRule.ChildIsLeftToAncestor))
            && !(
                action == BulkAction.Cancel && flow.IsCleanup && Applies(OrderRule.CleanupIsSpared)
            )
        );
        List<string> reported = [];
        foreach (var flow in items)
        {
            if (action == BulkAction.Cancel)
            {
                flow.Cancel();
            }
            else if (action == BulkAction.Terminate)
            {
                flow.Terminate();
            }
            else if (
                (flow.Parent is not null && Applies(OrderRule.FailedChildIsReported))
                || flow.Plan() is not { } plan
            )
            {
                reported.Add(flow.Name);
            }
            else
            {
                flow.Retry(plan);
            }
        }

        return (items.Count, matches.Count - items.Count, reported);
    }
}
