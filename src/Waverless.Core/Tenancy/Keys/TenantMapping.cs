using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Tenancy;

/// <summary>Gives each run the <see cref="TenantView"/> of its tenant.</summary>
internal sealed class TenantMapping(TenantSettings settings) : IKeyMapping
{
    public IKeyView? ViewOf(
        CatalogSnapshot catalog,
        string app,
        Invocation call,
        AmbientContext? ambient
    ) => TenantView.Of(settings, catalog, app, CallerOf(call, ambient), isOfRun: true);

    // Only a run without a tenant can select one with a scope.
    private AmbientCompartment CallerOf(Invocation call, AmbientContext? ambient) =>
        call.Compartment is { } own ? new(own)
        : ambient is { HasSelection: true } ? AmbientCompartment.As(settings.IdType)
        : new(null, call.Function.SpansCompartments ? CompartmentAccess.Across : default);
}
