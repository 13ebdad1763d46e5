using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Waverless.AspNetCore.Problems;
using Waverless.AspNetCore.Users;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Writes the HTTP responses for function calls. If an app runs its own HTTP server, the node
/// forwards that server's responses, and only <see cref="AddHeaders"/> applies to them. This class
/// still writes the error response if such a call fails before its response starts.
/// </summary>
internal static class FunctionResponder
{
    // Longer bodies are written with backpressure. Shorter ones are flushed when the response ends.
    private const int UnflushedBytesMax = 16 << 10;

    /// <summary>
    /// Adds the node's headers to the response of a function. Called for every invocation, after
    /// the function's own headers are set and before the response starts.
    /// </summary>
    public static void AddHeaders(HttpContext context)
    {
        // Otherwise, a browser can treat text that a user has written as a page or a script.
        context.Response.Headers.XContentTypeOptions = "nosniff";
        TraceHeaders.AddToResponse(context);
    }

    /// <summary>Writes the result of an invocation.</summary>
    /// <param name="context">The request.</param>
    /// <param name="result">The result.</param>
    /// <param name="isExact">Whether the function sets all headers, so that none are guessed.</param>
    public static Task WriteAsync(
        HttpContext context,
        in InvocationResult result,
        bool isExact = false
    )
    {
        if (!result.IsCompleted && !(isExact && result.HasErrorPage))
        {
            return FailAsync(context, result);
        }

        if (result.Head is { } head)
        {
            Apply(head, context.Response);
        }

        if (result.Head?.Content is { } content)
        {
            return StreamResponse.WriteAsync(context, content);
        }

        var body = result.Body;
        var contentType = result.ContentType;
        if (context.FindFeature<CgiResponse>() is not null)
        {
            if (CgiResponse.ApplyHead(context, ref body) is { } reason)
            {
                return FailAsync(context, StatusTable.Failed, reason);
            }

            contentType = context.Response.ContentType;
        }

        // Send an error response unchanged, even if the request has ?wait=cascade. A cascade response
        // always has status 200 or 202, which would hide the error.
        var isRefused = context.Response.StatusCode >= StatusCodes.Status400BadRequest;
        if (result.Cascade is { } cascade && !isRefused)
        {
            return CascadeResponse.WriteAsync(context, body, contentType, cascade);
        }

        return result.Head?.Blob is { } blob
            ? BlobResponse.WriteAsync(context, blob, contentType)
            : WriteAsync(context, body, contentType, isExact);
    }

    /// <summary>Writes a response with a complete body and sets its Content-Length.</summary>
    public static Task WriteAsync(
        HttpContext context,
        ReadOnlyMemory<byte> body,
        string? contentType,
        bool isExact = false
    )
    {
        AddHeaders(context);
        var response = context.Response;
        if (
            response.StatusCode
            is StatusCodes.Status204NoContent
                or StatusCodes.Status304NotModified
        )
        {
            // Responses with status 204 or 304 have neither a body nor a Content-Length header.
            return Task.CompletedTask;
        }

        body = HeaderRules.AllowsBody(response.StatusCode) ? body : default;

        // A guest that omits the body for HEAD can announce the length that GET would have.
        var isOmitted = body.IsEmpty && (isExact || response.ContentLength is not null);
        if (!isOmitted || !HttpMethods.IsHead(context.Request.Method))
        {
            response.ContentLength = body.Length;
        }

        if (contentType is not null || !(body.IsEmpty || isExact))
        {
            response.ContentType = MediaType.Of(contentType, body.Span);
        }

        if (body.IsEmpty)
        {
            return Task.CompletedTask;
        }

        // Kestrel flushes at the end of the response. Middleware that has replaced the body may not.
        var isKestrel = ReferenceEquals(
            context.FindFeature<IHttpResponseBodyFeature>(),
            context.Features
        );
        var starting = response.StartAsync(context.RequestAborted);
        if (!isKestrel || !starting.IsCompletedSuccessfully || body.Length > UnflushedBytesMax)
        {
            return FlushAsync(starting, response, body);
        }

        response.BodyWriter.Write(body.Span);
        return Task.CompletedTask;
    }

    /// <summary>Sets the status and headers of a function's response.</summary>
    public static void Apply(ResponseHead head, HttpResponse response)
    {
        response.StatusCode = head.Status;
        foreach (var (name, value) in head.ClientHeaders)
        {
            response.Headers.Append(name, value);
        }
    }

    /// <summary>Writes the failure of an invocation.</summary>
    public static Task FailAsync(HttpContext context, ProblemKind kind, string? detail)
    {
        AddHeaders(context);
        return ProblemWriter.WriteAsync(context, kind, detail);
    }

    /// <summary>Rejects a request before any function is invoked.</summary>
    public static Task RejectAsync(HttpContext context, ProblemKind kind, string? detail) =>
        context.Features.Get<CallRefusal>()?.SetAsync(kind, detail)
        ?? ProblemWriter.WriteAsync(context, kind, detail);

    private static async Task FlushAsync(
        Task starting,
        HttpResponse response,
        ReadOnlyMemory<byte> body
    )
    {
        await starting;
        await response.BodyWriter.WriteAsync(body, response.HttpContext.RequestAborted);
    }

    private static Task FailAsync(HttpContext context, in InvocationResult result)
    {
        if (context.RequestAborted.IsCancellationRequested)
        {
            // The caller has disconnected. The status is only for the host's own logs.
            context.Response.StatusCode = StatusTable.Cancelled.Status;
            return Task.CompletedTask;
        }

        var kind = result switch
        {
            // The caller is still connected, so the node itself cancelled the call.
            { Status: InvocationStatus.Cancelled } => StatusTable.Unavailable,
            { Status: InvocationStatus.PermissionDenied, HttpStatus: 403 } =>
                StatusTable.AccessDenied,
            { Status: InvocationStatus.Conflict, HttpStatus: 409 } => StatusTable.WriteRefused,
            { IsDenied: true } => StatusTable.AccessDenied,
            _ => StatusTable.Of(result.Status),
        };
        if (kind.Status >= StatusCodes.Status500InternalServerError)
        {
            return FailInternallyAsync(context, kind, result.Error);
        }

        AddHeaders(context);
        var errors = result.Invalid?.Items ?? [];
        return ProblemWriter.WriteAsync(
            context,
            new Problem(kind, result.Error) { Errors = errors, RetryAfter = result.RetryAfter }
        );
    }

    private static async Task FailInternallyAsync(
        HttpContext context,
        ProblemKind kind,
        string? detail
    )
    {
        var isShown = await FailureDetails.AreShownToAsync(context);
        await FailAsync(context, kind, isShown ? detail : null);
    }
}
