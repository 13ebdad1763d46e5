using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management;

/// <summary>Writes the responses of the management API.</summary>
internal static class ManagementResponse
{
    /// <summary>Writes a record of the API as the response, and disables caching of the response.</summary>
    public static Task WriteAsync(HttpContext context, object record)
    {
        context.Response.Headers.CacheControl = "no-store";
        return WriteAsync(context, ApiJson.Write(record, WireJson.Options), MediaType.Json);
    }

    /// <summary>Writes a response with a complete body and sets its Content-Length.</summary>
    public static Task WriteAsync(
        HttpContext context,
        ReadOnlyMemory<byte> body,
        string contentType
    )
    {
        var response = context.Response;
        response.ContentType = contentType;
        response.ContentLength = body.Length;
        return response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }
}
