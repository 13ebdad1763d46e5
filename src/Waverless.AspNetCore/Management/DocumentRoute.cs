using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.AspNetCore.Functions;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Serves the OpenAPI document of the management API, which is embedded in the assembly.
/// </summary>
internal static class DocumentRoute
{
    private const string Name = "openapi.json";
    private static readonly string[] Get = [HttpMethods.Get];

    public static void Map(IEndpointRouteBuilder routes, ManagementGuard guard) =>
        routes.MapMethods(ApiPath.Root + Name, Get, guard.Protect(HandleAsync));

    private static async Task HandleAsync(HttpContext context)
    {
        await using var document = typeof(DocumentRoute).Assembly.GetManifestResourceStream(Name)!;
        context.Response.ContentType = MediaType.Json;
        context.Response.ContentLength = document.Length;
        await document.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
