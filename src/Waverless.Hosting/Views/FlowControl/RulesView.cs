using Waverless.Cluster.Views;
using Waverless.Flow;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Hosting.Views;

/// <summary>View <c>flow/rules</c>: the pauses, then the weights and quotas.</summary>
internal sealed class RulesView(FlowRules rules, TenantSettings? tenants) : INodeView
{
    public string Name => "flow/rules";

    /// <exception cref="StorageException">The rules are not loaded.</exception>
    public static IEnumerable<FlowRule> List(FlowRules rules) =>
        rules.IsLoaded
            ? rules.All.Select(one => new FlowRule(
                one.Key.ToTarget(),
                one.Value.IsPaused,
                one.Value.Weight,
                one.Value.BacklogMax
            ))
            : throw new StorageException(
                StorageError.Unavailable,
                "The node has not read the flow rules yet. Try again."
            );

    public static string OrderOf(FlowRule rule) =>
        string.Join(
            '/',
            rule.IsPaused ? "0" : "1",
            rule.Target.App,
            rule.Target.Function,
            Uri.EscapeDataString(rule.Target.Timer ?? ""),
            Uri.EscapeDataString(rule.Target.Key ?? "")
        );

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } error)
        {
            return new(error);
        }

        var tenant = TenantRows.IdOf(TenantRows.Selected);
        var wanted = List(rules)
            .Where(rule => tenant is null || TenantOf(rule.Target) == tenant)
            .Where(rule =>
                (query["app"] is not { } app || (rule.Target.App ?? app) == app)
                && (
                    query["text"] is not { } text
                    || $"{rule.Target}".Contains(text, StringComparison.OrdinalIgnoreCase)
                )
            );
        var (found, next) = page.Take(wanted, OrderOf);
        return new(ApiJson.ResponseOf(new FlowRuleList([.. found.Select(Describe)], next)));
    }

    private string? TenantOf(FlowTarget target) =>
        tenants?.Excluded.Contains(target.App ?? "") == false ? target.Key : null;

    private FlowRuleInfo Describe(FlowRule rule) =>
        new(
            $"{rule.Target}",
            rule.Target.App,
            rule.Target.Function,
            rule.Target.Timer,
            rule.Target.Key,
            rule.IsPaused,
            rule.Weight,
            rule.BacklogMax,
            TenantOf(rule.Target)
        );
}
