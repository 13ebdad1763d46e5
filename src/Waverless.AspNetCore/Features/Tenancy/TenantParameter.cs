using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Views;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Management;

/// <summary>The query parameter that runs a route as one tenant. Only hosts with tenants read it.</summary>
internal static class TenantParameter
{
    public const string Hint = " In the management API, add 'tenant'. In the tool, add --tenant.";

    private const string Name = "tenant";

    /// <summary>Returns whether a parameter has selected the current tenant, and is no argument.</summary>
    public static bool IsApplied(string name) =>
        TenantRows.Selected is not null && name.Equals(Name, StringComparison.OrdinalIgnoreCase);

    public static RequestDelegate Apply(TenantSettings tenants, RequestDelegate endpoint) =>
        async context =>
        {
            var request = context.Request;
            if (!request.Query.TryGetValue(Name, out var values))
            {
                await endpoint(context);
                return;
            }

            var route = ViewRoutes.PathOf(context) ?? AuditRecorder.RouteOf(context);
            var tenant = values is [{ } text]
                ? TenantSettings.Parse(text, tenants.IdType)
                : new(Error: "is repeated; expected one value");
            var app = request.RouteValues["app"] as string ?? $"{request.Query["app"]}";
            AuditRecorder.SetTenant(context, tenant.Text);

            // These routes work across tenants, and the parameter names their target.
            var isTarget = route is "export" or "import" or "tenants/erase" or "tenants/usage";
            var refusal =
                !isTarget && !Supports(route)
                    ? $"'{route}' does not support 'tenant'. Omit the tenant."
                : tenant.Error is { } error ? $"'tenant' {error}."
                : tenants.Excluded.Contains(app) ? $"App '{app}' has no tenants. Omit the tenant."
                : null;
            if (refusal is not null)
            {
                await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, refusal);
                return;
            }

            using var scope = isTarget ? null : TenantScope.Begin(tenant.Text!);
            await endpoint(context);
        };

    private static bool Supports(string route) =>
        route.Split('/')
            is ["invocations" or "traces" or "logs" or "audit" or "locks" or "search" or "bulk", ..]
                or ["jobs" or "workflows" or "counts" or "timers" or "dead-letters", ..]
                or ["kv" or "runs", _, ..]
                or ["functions", _, _, "invoke"]
                or ["entities", _, _]
                or ["flow", "queues" or "waiting" or "rules" or "pause" or "resume" or "set-key"];
}
