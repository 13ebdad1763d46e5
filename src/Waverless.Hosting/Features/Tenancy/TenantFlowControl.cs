using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Tenancy;

namespace Waverless.Hosting.Tenancy;

/// <summary>Confines <see cref="IFlowControl"/> to the fairness key of the calling code's tenant.</summary>
internal sealed class TenantFlowControl(IFlowControl all, TenantSettings tenants) : IFlowControl
{
    public ValueTask PauseAsync(FlowTarget target, CancellationToken ct = default) =>
        DemandAcross().PauseAsync(Confine(target), ct);

    public ValueTask ResumeAsync(FlowTarget target, CancellationToken ct = default) =>
        DemandAcross().ResumeAsync(Confine(target), ct);

    public ValueTask SetWeightAsync(
        FlowTarget target,
        double? weight,
        CancellationToken ct = default
    ) => DemandAcross().SetWeightAsync(Confine(target), weight, ct);

    public ValueTask SetBacklogMaxAsync(
        FlowTarget target,
        long? backlogMax,
        CancellationToken ct = default
    ) => DemandAcross().SetBacklogMaxAsync(Confine(target), backlogMax, ct);

    public ValueTask ChangeLimitAsync(
        string name,
        Func<LimitSettings, LimitSettings> change,
        CancellationToken ct = default
    ) => DemandAcross().ChangeLimitAsync(name, change, ct);

    public ValueTask ResetLimitAsync(string name, CancellationToken ct = default) =>
        DemandAcross().ResetLimitAsync(name, ct);

    public ValueTask ResumeLimitAsync(string name, CancellationToken ct = default) =>
        DemandAcross().ResumeLimitAsync(name, ct);

    public ValueTask<IReadOnlyList<LimitStatus>> ListLimitsAsync(CancellationToken ct = default) =>
        DemandAcross().ListLimitsAsync(ct);

    public ValueTask<IReadOnlyList<QueueStatus>> ListQueuesAsync(
        string? app = null,
        CancellationToken ct = default
    ) => DemandAcross().ListQueuesAsync(app, ct);

    public async ValueTask<IReadOnlyList<FlowRule>> ListRulesAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        var (key, rules) = (DemandKey(null), await all.ListRulesAsync(ct));
        return key is null ? rules : [.. rules.Where(rule => rule.Target.Key == key)];
    }

    public ValueTask<WaitingPage> ListWaitingAsync(
        WaitingQuery query,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(query);
        return all.ListWaitingAsync(query with { Key = DemandKey(query.Key) }, ct);
    }

    private FlowTarget Confine(FlowTarget target)
    {
        ArgumentNullException.ThrowIfNull(target);
        return DemandKey(target.Key) is { } key ? target.WithKey(key) : target;
    }

    // Across tenants, a key can also be a fairness key of an app without tenants.
    private string? DemandKey(string? given)
    {
        var (caller, key) = (
            AmbientTenant.As(tenants.IdType),
            given is null ? null : PartitionKeyPlace.Respell(given, tenants.IdType)
        );
        return caller.IsAcross
            ? key
            : FairnessKeys.Of(
                caller.Demand(nameof(IFlowControl), key is null ? null : TenantIds.Encode(key))
            );
    }

    private IFlowControl DemandAcross() =>
        AmbientTenant.Current.IsAcross
            ? all
            : throw new InvalidOperationException(
                "Changes, limits and queues of IFlowControl need access to all tenants. Use "
                    + "TenantScope.BeginAcross, or a function with [AcrossTenants]."
            );
}
