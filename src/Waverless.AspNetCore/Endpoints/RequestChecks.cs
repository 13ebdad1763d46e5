using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Management;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Rejects requests whose media type or origin a function does not accept.</summary>
internal static class RequestChecks
{
    /// <summary>Rejects a request to a .NET function. Returns null if the request may run.</summary>
    public static Task? Reject(HttpContext context, OwnRoute route)
    {
        var request = context.Request;
        if (context.FindFeature<IAntiforgeryValidationFeature>() is { IsValid: false })
        {
            return FunctionResponder.RejectAsync(
                context,
                StatusTable.BadRequest,
                $"The request to '{route.Function}' has no valid antiforgery token."
            );
        }

        var isWrong = route.ReadsForm
            ? !request.HasFormContentType
            : route.TakesJson && !IsJson(request);
        var isSent = request.ContentType is not null || RequestBody.HasBody(context);
        return isWrong && isSent && !HttpHead.HasNoBody(request.Method)
            ? RejectMediaTypeAsync(context, route)
            : null;
    }

    public static Task RejectMediaTypeAsync(HttpContext context, OwnRoute route) =>
        FunctionResponder.RejectAsync(
            context,
            RequestBody.HasBody(context) || context.Request.ContentType is not null
                ? StatusTable.MediaTypeUnsupported
                : StatusTable.BadPayload,
            $"'{route.Function}' does not accept the Content-Type '{context.Request.ContentType}'; expected "
                + (
                    route.ReadsForm
                        ? "a form, which is multipart/form-data if it has files."
                        : "JSON."
                )
        );

    /// <summary>
    /// Returns whether a page on another site may have sent the request with the user's cookie. Browsers
    /// do not ask the host for permission if the body is a form or plain text, or if there is no body.
    /// </summary>
    public static bool MayBeForged(HttpContext context) =>
        context.Request.Headers.Cookie.Count > 0
        && context.Request.Headers.Authorization.Count == 0
        && !IsJson(context.Request)
        && LoopbackRules.FindSiteProblem(context.Request) is not null
        && context.User.Identity is { IsAuthenticated: true };

    /// <summary>Returns whether the function would read the payload of a request as JSON.</summary>
    /// <param name="context">The request.</param>
    /// <param name="route">Route of a .NET function. Null for an uploaded app.</param>
    public static async ValueTask<bool> PassesJsonAsync(HttpContext context, OwnRoute? route)
    {
        var request = context.Request;
        var hasBody = RequestBody.HasBody(context) && !HttpHead.HasNoBody(request.Method);
        if (route is { HasParameters: true } && (route.Body is null || hasBody))
        {
            return route.TakesJson;
        }

        // The function decides how it reads the payload, so the first character must.
        if (!hasBody)
        {
            return request.QueryString.Value is ['?', '{' or '[', ..];
        }

        var read = await new ClientBody(request.HttpContext).ReadAsync();
        var first = read.Buffer.FirstSpan is [var start, ..] ? (char)start : 'a';
        request.BodyReader.AdvanceTo(read.Buffer.Start);
        return first is '{' or '[' or <= ' ' or > '~';
    }

    public static Task RejectForgedAsync(HttpContext context) =>
        FunctionResponder.RejectAsync(
            context,
            StatusTable.MediaTypeUnsupported,
            "A request from another site that is signed in by a cookie must send JSON as "
                + $"'{MediaType.Json}'."
        );

    /// <summary>
    /// Returns whether the default CORS policy, or that of the endpoint, lets the other site send cookies.
    /// </summary>
    public static async ValueTask<bool> IsTrustedAsync(HttpContext context)
    {
        var own = context.GetEndpoint()?.Metadata.GetMetadata<ICorsMetadata>();
        if (
            own is IDisableCorsAttribute
            || context.RequestServices.GetService<ICorsPolicyProvider>() is not { } policies
        )
        {
            return false;
        }

        var policy =
            (own as ICorsPolicyMetadata)?.Policy
            ?? await policies.GetPolicyAsync(context, (own as IEnableCorsAttribute)?.PolicyName);
        return policy is { SupportsCredentials: true }
            && (
                policy.AllowAnyHeader
                || policy.Headers.Contains("Content-Type", StringComparer.OrdinalIgnoreCase)
            )
            && context.Request.Headers.Origin is [{ } origin]
            && policy.IsOriginAllowed(origin);
    }

    private static bool IsJson(HttpRequest request) =>
        request.ContentType is { } type && JsonSyntax.IsJsonType(type);
}
