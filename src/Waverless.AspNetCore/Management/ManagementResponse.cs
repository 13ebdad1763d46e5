using System.Buffers;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;

namespace Waverless.AspNetCore.Management;

/// <summary>Writes the responses of the management API.</summary>
internal static class ManagementResponse
{
    /// <summary>Writes a JSON object as the response, and disables caching of the response.</summary>
    public static Task WriteAsync(HttpContext context, Action<Utf8JsonWriter> write)
    {
        var body = new ArrayBufferWriter<byte>(1_024);
        using (var json = new Utf8JsonWriter(body, WireJson.Options))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        context.Response.Headers.CacheControl = "no-store";
        return WriteAsync(context, body.WrittenMemory, MediaType.Json);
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
