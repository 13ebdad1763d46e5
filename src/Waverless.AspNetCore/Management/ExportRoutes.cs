using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Exports;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes to export and import an app or a tenant, and to list, measure and erase tenants.</summary>
/// <remarks>An import or erasure continues if its caller disconnects, so that the target opens.</remarks>
internal static class ExportRoutes
{
    public static void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        routes.MapMethods(
            ApiPath.Root + "tenants",
            [HttpMethods.Get],
            guard.Protect(Checked(ListAsync, []))
        );
        routes.MapMethods(
            ApiPath.Root + "tenants/usage",
            [HttpMethods.Get],
            guard.Protect(Checked(MeasureAsync, ["tenant"]))
        );
        Post("tenants/erase", EraseAsync, "tenant");
        Post("export", ExportAsync, "app", "tenant");
        Post("import", ImportAsync, "app", "tenant", "replace", "dataOnly");

        void Post(string path, RequestDelegate endpoint, params string[] names) =>
            routes.MapMethods(
                ApiPath.Root + path,
                [HttpMethods.Post],
                guard.Protect(Checked(endpoint, names), ManagementRole.Deploy)
            );
    }

    private static RequestDelegate Checked(RequestDelegate endpoint, string[] names) =>
        async context =>
        {
            try
            {
                if (
                    context
                        .Request.Query.FirstOrDefault(one =>
                            !names.Contains(one.Key) || one.Value is not [{ Length: > 0 }]
                        )
                        .Key is
                    { } wrong
                )
                {
                    throw new ArgumentException(
                        $"The parameter '{wrong}' is unknown, empty or repeated."
                    );
                }

                await endpoint(context);
            }
            // After the start of an export, the server logs the exception and aborts the response.
            catch (Exception failure)
                when (!context.Response.HasStarted && KindOf(failure) is { } kind)
            {
                await ProblemWriter.WriteAsync(context, kind, failure.Message);
            }
        };

    private static ProblemKind? KindOf(Exception failure) =>
        failure switch
        {
            StorageException store => StoreFailures.KindOf(store),
            ArgumentException or InvalidDataException => StatusTable.BadRequest,
            KeyNotFoundException => StatusTable.NotFound,
            InvalidOperationException => StatusTable.WriteRefused,
            NotSupportedException => StatusTable.StorageUnsupported,
            _ => null,
        };

    private static async Task ListAsync(HttpContext context) =>
        await ManagementResponse.WriteAsync(
            context,
            new TenantList([.. await TenantsOf(context).ListAsync(context.RequestAborted)])
        );

    private static async Task MeasureAsync(HttpContext context)
    {
        var apps = await TenantsOf(context)
            .GetUsageAsync(TenantOf(context), context.RequestAborted);
        await ManagementResponse.WriteAsync(
            context,
            new TenantUsageList([
                .. apps.Select(one => new TenantUsageInfo(
                    one.App,
                    one.Keys,
                    one.Bytes,
                    one.Quota?.Keys,
                    one.Quota?.Bytes
                )),
            ])
        );
    }

    private static string TenantOf(HttpContext context) =>
        (string?)context.Request.Query["tenant"]
        ?? throw new ArgumentException("The parameter 'tenant' is missing.");

    private static Task EraseAsync(HttpContext context) =>
        RespondAsync(context, TenantsOf(context).EraseAsync(TenantOf(context)));

    private static async Task ExportAsync(HttpContext context)
    {
        var (response, ct) = (context.Response, context.RequestAborted);
        (response.ContentType, response.Headers.CacheControl) = ("application/jsonl", "no-store");
        await (
            IsTenant(context, out var name)
                ? TenantsOf(context).ExportAsync(name, response.Body, null, ct)
                : AppsOf(context).ExportAsync(name, response.Body, null, ct)
        );
    }

    private static Task ImportAsync(HttpContext context)
    {
        var (body, options) = (
            context.Request.Body,
            new ImportOptions { Replace = Flag("replace"), DataOnly = Flag("dataOnly") }
        );
        RequestBody.SetServerLimit(context, null);
        return RespondAsync(
            context,
            IsTenant(context, out var name)
                ? TenantsOf(context).ImportAsync(name, body, options)
                : AppsOf(context).ImportAsync(name, body, options)
        );

        bool Flag(string parameter) =>
            bool.TryParse((string?)context.Request.Query[parameter] ?? "false", out var value)
                ? value
                : throw new ArgumentException(
                    $"'{parameter}' is not valid; expected true or false."
                );
    }

    private static async Task RespondAsync(HttpContext context, Task<DataProgress> change)
    {
        var done = await change;
        await ManagementResponse.WriteAsync(
            context,
            new DataChangeResult(done.Keys, done.Bytes, done.Records, done.MissingWork)
        );
    }

    private static bool IsTenant(HttpContext context, out string name)
    {
        (string? app, string? tenant) = (
            context.Request.Query["app"],
            context.Request.Query["tenant"]
        );
        name =
            (app is null) != (tenant is null)
                ? app ?? tenant!
                : throw new ArgumentException("Name either 'app' or 'tenant'.");
        return tenant is not null;
    }

    private static IAppExports AppsOf(HttpContext context) =>
        context.RequestServices.GetRequiredService<IAppExports>();

    private static ITenants TenantsOf(HttpContext context) =>
        context.RequestServices.GetService<ITenants>()
        ?? throw new KeyNotFoundException("The host has no tenants. Declare them with UseTenants.");
}
