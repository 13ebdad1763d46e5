using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Waverless.AspNetCore.Problems;
using Waverless.Events;
using Waverless.Serialization;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Writes the response to a request with <c>?wait=cascade</c>. The response reports on the cascade,
/// which consists of all events that the call has caused. The status is 200 if the cascade has
/// finished, or 202 if the deadline passed first.
/// </summary>
internal static class CascadeResponse
{
    private const int DepthMax = 64;

    /// <summary>
    /// Headers that describe the body of the function's response. They are removed, because that body
    /// is wrapped in a JSON object.
    /// </summary>
    private static readonly string[] _bodyHeaders =
    [
        HeaderNames.AcceptRanges,
        HeaderNames.ContentDisposition,
        HeaderNames.ContentEncoding,
        HeaderNames.ContentLanguage,
        HeaderNames.ContentLocation,
        HeaderNames.ContentMD5,
        HeaderNames.ContentRange,
        HeaderNames.ETag,
        HeaderNames.LastModified,
    ];

    /// <summary>Writes the response. The function's headers are already set.</summary>
    /// <param name="context">The request.</param>
    /// <param name="result">Body of the function's response.</param>
    /// <param name="contentType">Media type of the function's response. Null if unknown.</param>
    /// <param name="report">Counts of the cascade.</param>
    public static Task WriteAsync(
        HttpContext context,
        ReadOnlyMemory<byte> result,
        string? contentType,
        CascadeReport report
    )
    {
        foreach (var name in _bodyHeaders)
        {
            context.Response.Headers.Remove(name);
        }

        var body = new ArrayBufferWriter<byte>(256 + result.Length);
        using (var json = new Utf8JsonWriter(body, WireJson.Options))
        {
            Write(json, result.Span, contentType, report);
        }

        context.Response.StatusCode = report.IsFinished
            ? StatusCodes.Status200OK
            : StatusCodes.Status202Accepted;
        return FunctionResponder.WriteAsync(context, body.WrittenMemory, MediaType.Json);
    }

    private static void Write(
        Utf8JsonWriter json,
        ReadOnlySpan<byte> result,
        string? contentType,
        CascadeReport report
    )
    {
        json.WriteStartObject();
        json.WriteString("id", report.Id.ToString(CultureInfo.InvariantCulture));
        json.WriteBoolean("finished", report.IsFinished);
        json.WriteNumber("invocations", report.Invocations);
        json.WriteNumber("failures", report.Failures);
        json.WriteNumber("longestChain", report.LongestChain);
        json.WriteNumber("deferred", report.Deferred);
        json.WriteNumber("elapsedMs", Math.Round(report.Elapsed.TotalMilliseconds, 3));
        json.WritePropertyName("result");
        WriteResult(json, result, contentType);
        json.WriteEndObject();
    }

    private static void WriteResult(
        Utf8JsonWriter json,
        ReadOnlySpan<byte> result,
        string? contentType
    )
    {
        if (result.IsEmpty)
        {
            json.WriteNullValue();
        }
        else if (MediaType.IsJson(contentType, result) && JsonSyntax.IsValid(result, DepthMax))
        {
            json.WriteRawValue(result, skipInputValidation: true);
        }
        else
        {
            // GetString replaces bytes that are not valid UTF-8. The JSON writer would throw.
            json.WriteStringValue(Encoding.UTF8.GetString(result));
        }
    }
}
