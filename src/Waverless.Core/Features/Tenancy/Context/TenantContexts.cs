using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Tenancy;

/// <summary>Makes the tenant of the calling code, or of its user, the compartment of new work.</summary>
internal sealed class TenantContexts(TenantSettings settings) : ICompartmentSource
{
    public TenantSettings Settings => settings;

    public string? Normalize(string? selected) => TenantSettings.Respell(selected, settings.IdType);

    // The tenant of an HTTP request is already that of the calling code.
    public WorkContext ForCall(in WorkContext sender, InvocationRequest request) =>
        settings.Source?.Claim is not null
        && request is { User: { } user, Trigger: not TriggerKind.Http }
            ? sender.InCompartment(
                TenantRule.ForUser(settings.OfUser(user), sender.Baggage.Compartment)
            ) with
            {
                Access = CompartmentAccess.Denied,
            }
            : sender;
}
