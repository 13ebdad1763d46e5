using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Api;
using Waverless.Hosting.Cluster;

namespace Waverless.AspNetCore.Problems;

/// <summary>Writes problem details (RFC 9457) as HTTP responses.</summary>
internal static class ProblemWriter
{
    private const string ContentType = "application/problem+json";
    private const string RetryAfterSeconds = "1";

    public static Task WriteAsync(HttpContext context, ProblemKind kind, string? detail) =>
        WriteAsync(context, new Problem(kind, detail));

    public static Task WriteAsync(HttpContext context, Problem problem)
    {
        if (
            problem.Kind == StatusTable.StorageFailed
            && context.RequestServices?.GetService<ISharedDatabase>() is not null
        )
        {
            problem = problem with { Kind = StatusTable.DatabaseFailed };
        }

        var kind = problem.Kind;
        // Makes the problem available to the host's middleware.
        context.Features.Set(problem);
        var response = context.Response;
        response.StatusCode = kind.Status;
        response.ContentType = ContentType;
        response.Headers.CacheControl = "no-store";
        if (kind.IsRetryable)
        {
            response.Headers.RetryAfter = problem.RetryAfter is { } delay
                ? Math.Ceiling(delay.TotalSeconds).ToString(CultureInfo.InvariantCulture)
                : RetryAfterSeconds;
        }

        var body = new ArrayBufferWriter<byte>(512);
        using (var json = new Utf8JsonWriter(body, WireJson.Options))
        {
            Write(json, problem, context);
        }

        response.ContentLength = body.WrittenCount;
        return response.Body.WriteAsync(body.WrittenMemory, context.RequestAborted).AsTask();
    }

    private static void Write(Utf8JsonWriter json, Problem problem, HttpContext context)
    {
        json.WriteStartObject();
        json.WriteString("type", "urn:waverless:problem:" + problem.Kind.Code);
        json.WriteString("title", problem.Kind.Title);
        json.WriteNumber("status", problem.Kind.Status);
        if (problem.Detail is { } detail)
        {
            json.WriteString("detail", detail);
        }

        var request = context.Request;
        json.WriteString("instance", request.PathBase.Add(request.Path).ToUriComponent());
        json.WriteString("code", problem.Kind.Code);
        json.WriteString("traceId", TraceId(context));
        if (problem.App is { } app)
        {
            json.WriteString("app", app);
        }

        if (problem.HasOriginalMessage)
        {
            json.WriteString("err_msg", problem.Detail);
        }

        WriteErrors(json, problem.Errors);
        WriteList(json, "reasons", problem.Reasons);
        WriteList(json, "deployed", problem.Deployed);
        if (problem.ScriptErrors is { } errors)
        {
            json.WritePropertyName("scriptErrors");
            JsonSerializer.Serialize(json, errors, ApiJson.ContractOf(errors.GetType()));
        }

        json.WriteEndObject();
    }

    /// <summary>Writes the errors as ASP.NET Core does: a list of reasons for each field.</summary>
    private static void WriteErrors(
        Utf8JsonWriter json,
        IReadOnlyList<KeyValuePair<string, string>> errors
    )
    {
        if (errors.Count == 0)
        {
            return;
        }

        json.WriteStartObject("errors");
        foreach (var field in errors.GroupBy(error => error.Key, StringComparer.Ordinal))
        {
            WriteList(json, field.Key, [.. field.Select(error => error.Value)]);
        }

        json.WriteEndObject();
    }

    private static void WriteList(Utf8JsonWriter json, string name, IReadOnlyList<string> values)
    {
        if (values.Count == 0)
        {
            return;
        }

        json.WriteStartArray(name);
        foreach (var value in values)
        {
            json.WriteStringValue(value);
        }

        json.WriteEndArray();
    }

    private static string TraceId(HttpContext context) =>
        Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity
            ? activity.TraceId.ToHexString()
            : context.TraceIdentifier;
}
