using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Direct;
using Waverless.AspNetCore.Functions;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Finds the path below a function in a request to a shared endpoint.</summary>
internal static class FunctionPaths
{
    /// <summary>Returns the claim of the addressed function to the path below it.</summary>
    public static PathClaim ClaimOf(CatalogSnapshot catalog, RouteValueDictionary values) =>
        values[FunctionRoutes.App] is not string app
        || FunctionEndpoint.Find(catalog, app, values[FunctionRoutes.Function] as string)
            is not { } function
            ? PathClaim.None
        : function.Manifest.Home?.RouteSegment is not null || function.IsDirect ? PathClaim.Owned
        : function.StrongestClaim();

    /// <summary>Makes the segment after the app's name a part of the default function's path.</summary>
    public static void AssignToDefault(RouteValueDictionary values)
    {
        values.Remove(FunctionRoutes.Function, out var first);
        values[FunctionRoutes.Rest] = values[FunctionRoutes.Rest] is { } rest
            ? $"{first}/{rest}"
            : first;
    }

    /// <summary>Divides the URL at the function. Null if the function sees only the whole path.</summary>
    public static HttpTarget? TargetOf(
        HttpContext context,
        DeployedFunction function,
        HttpTrigger trigger
    )
    {
        if (
            context.GetEndpoint() is not RouteEndpoint endpoint
            || endpoint.Metadata.GetMetadata<SharedRoute>() is not { } shared
        )
        {
            return null;
        }

        var request = context.Request;
        var segments =
            request.PathBase.Value.AsSpan().Count('/')
            + shared.CountPrefixSegments(endpoint.RoutePattern)
            + (request.RouteValues[FunctionRoutes.Function] is null ? 1 : 2);
        var path = EncodedPathOf(context);
        var end = 0;
        for (; segments > 0 && end < path.Length; segments--)
        {
            end = path.IndexOf('/', end + 1) is >= 0 and var next ? next : path.Length;
        }

        return function.SeesDividedPath(trigger, path.AsSpan(end))
            ? new HttpTarget(request.Scheme, path[..end], path[end..])
            : null;
    }

    /// <summary>Returns the whole path as the client wrote it, unless the host has changed it.</summary>
    private static string EncodedPathOf(HttpContext context)
    {
        var request = context.Request;
        var target = context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        var written = target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var end
            ? target[..end]
            : target;
        var whole = request.PathBase.Add(request.Path);

        // A proxy may have removed the path base.
        return Matches(whole) ? written
            : Matches(request.Path) ? request.PathBase.ToUriComponent() + written
            : whole.ToUriComponent();

        bool Matches(PathString routed) =>
            RequestTarget.IsValid(written)
            && (written == routed.Value || HttpTarget.Decode(written) == routed.Value);
    }
}
