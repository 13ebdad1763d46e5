using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Tenancy;

/// <summary>Reads the tenant of a request. Nothing is cached, because the user signs in later.</summary>
internal static class RequestTenants
{
    public static FoundKey OfRequest(this TenantSettings tenants, HttpContext http)
    {
        if (tenants.Source?.Callback is not { } read)
        {
            return tenants.Source?.Header is { } header
                ? tenants.ParseOnly(http.Request.Headers.GetCommaSeparatedValues(header))
                : tenants.OfUser(http.User);
        }

        // The callback can use a service that asks for the tenant again.
        var without = AmbientContext.BeginWithoutTenant();
        try
        {
            return read(http) is { Length: > 0 } text ? tenants.ParseOnly([text]) : default;
        }
        finally
        {
            without.EndKey();
        }
    }

    /// <summary>Gives the calling asynchronous method the tenant of a call for a user.</summary>
    /// <exception cref="InvocationRefusedException">The calling code has another tenant.</exception>
    public static void Enter(this TenantSettings tenants, HttpContext http)
    {
        var key = TenantRule.ForUser(tenants.OfRequest(http), AmbientTenant.As(tenants.IdType).Key);
        AmbientContext.BeginTenant(new(key, TenantAccess.Denied));
    }

    /// <summary>Runs a host's endpoint that needs a tenant, and records the tenant after a success.</summary>
    public static async Task RunAsync(HttpContext http, RequestDelegate endpoint)
    {
        if (AmbientTenant.Current.Key is not { } tenant)
        {
            await RejectMissing(http)!;
            return;
        }

        var node = http.RequestServices.GetRequiredService<Node>();
        var seen = node.IsReady ? node.Catalog.Plugins.Find<SeenTenants>() : null;
        var found = seen?.FindNew(node.Tenants.Respell(tenant)!);
        await endpoint(http);
        if (found is { } unrecorded && http.Response.StatusCode < 400)
        {
            seen!.Add(unrecorded);
        }
    }

    /// <summary>Responds to a request without a tenant. Returns null if there is a tenant.</summary>
    public static Task? RejectMissing(HttpContext http)
    {
        if (AmbientTenant.Current.Key is not null)
        {
            return null;
        }

        var tenants = http.RequestServices.GetRequiredService<TenantSettings>();
        var kind =
            tenants.Source is { Header: not null } ? StatusTable.BadRequest
            : http.User.Identities.Any(one => one.IsAuthenticated) ? StatusTable.AccessDenied
            : StatusTable.SignInRequired;
        return FunctionResponder.RejectAsync(
            http,
            kind,
            tenants.Source is { } source
                ? $"The tenant from {source.Name} {tenants.OfRequest(http).Error ?? "is missing"}."
                : "The request has no tenant. Call FromClaim, FromHeader or FromRequest in UseTenants."
        );
    }
}
