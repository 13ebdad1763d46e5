using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>View <c>flow/limits</c>: the values and the use of the named limits.</summary>
internal sealed class LimitsView(Node node) : MergedView<LimitList, LimitList>(ViewName)
{
    public const string ViewName = "flow/limits";

    protected override ValueTask<ViewResult<LimitList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var (declared, changed) = (node.Limits.All, node.RuleStore.Rules.Limits);
        var limits =
            from limit in declared.SetItems(changed)
            let state = node.Limiter.StateOf(limit.Key)
            select new LimitInfo(
                limit.Key,
                limit.Value.ToInfo(),
                declared.GetValueOrDefault(limit.Key)?.ToInfo(),
                changed.ContainsKey(limit.Key),
                state.Running,
                state.Wait?.ToInfo()
            );
        return new(new LimitList([.. limits]));
    }

    protected override LimitList Merge(Reports<LimitList> reports, ViewQuery query) =>
        new([
            .. reports
                .SelectMany(report => report.Limits)
                .GroupBy(limit => limit.Name, (_, parts) => parts.Aggregate(Add))
                .OrderBy(limit => limit.Name, StringComparer.Ordinal),
        ]);

    private static LimitInfo Add(LimitInfo one, LimitInfo other) =>
        new(
            one.Name,
            one.Values,
            one.Declared ?? other.Declared,
            one.Changed,
            one.Running + other.Running,
            one.WaitsFor ?? other.WaitsFor
        );
}
