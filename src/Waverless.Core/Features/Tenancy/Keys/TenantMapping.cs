using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Tenancy;

/// <summary>Gives each run the <see cref="TenantView"/> of its tenant.</summary>
internal sealed class TenantMapping(TenantSettings settings) : IKeyMapping
{
    // Each operation on a key needs a view. A collision only replaces the earlier one.
    private readonly TenantView?[] _recent = new TenantView?[8_192];

    public IKeyView? ViewOf(
        CatalogSnapshot catalog,
        string app,
        Invocation call,
        AmbientContext? ambient
    )
    {
        var caller = CallerOf(call, ambient);
        ref var place = ref _recent[(uint)HashCode.Combine(app, caller) % _recent.Length];
        return
            place is { } known
            && (known.App, known.Caller) == (app, caller)
            && catalog.Apps.TryGetValue(app, out var deployed)
            && ReferenceEquals(known.Classes, deployed.KeyClasses)
            && known.Layouts == AppLayouts.Of(deployed)
            ? known
            : place = TenantView.Of(settings, catalog, app, caller, isOfRun: true);
    }

    // Only a run without a tenant can select one with a scope.
    private AmbientTenant CallerOf(Invocation call, AmbientContext? ambient) =>
        call.Tenant is { } own ? new(own)
        : ambient is { HasSelection: true } ? AmbientTenant.As(settings.IdType)
        : new(null, call.Function.SpansTenants ? TenantAccess.Across : default);
}
