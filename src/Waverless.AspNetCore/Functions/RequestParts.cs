using System.Collections.Immutable;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Waverless.Apps;
using Waverless.AspNetCore.Endpoints;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Reads the parts of a request that a function receives.</summary>
internal static class RequestParts
{
    /// <summary>
    /// Returns the request values that a function reads. Null if the function reads none.
    /// </summary>
    public static RequestValues? Read(
        HttpContext context,
        DeployedFunction function,
        HttpTrigger trigger,
        bool needsUser
    )
    {
        var readers = function.App.Traits.RequestReaders;
        var needs = readers.GetValueOrDefault(function.Address.Function, RequestNeeds.None);
        var readsUser = needsUser || needs.User || function.App.Traits.ReadsUser;
        if (trigger.Route is null && needs.IsEmpty && !readsUser)
        {
            return null;
        }

        return new RequestValues
        {
            Route = trigger.Route is null ? null : RouteOf(context.Request),
            Headers = needs.IsEmpty ? [] : HeadersOf(context.Request, needs),
            User = readsUser ? context.User : null,
        };
    }

    /// <summary>Returns the query string, all headers and the path below the function.</summary>
    public static HttpHead HeadOf(
        HttpContext context,
        DeployedFunction function,
        HttpTrigger trigger
    )
    {
        var request = context.Request;
        var query = request.QueryString.Value is { Length: > 0 } text ? text[1..] : "";
        var target = FunctionPaths.TargetOf(context, function, trigger);
        var headers = function.Uses(GuestHttp.Handler)
            ? ForwardedHeaders(request, target!)
            : JoinedHeaders(request);
        return new HttpHead(query, headers) { Target = target };
    }

    private static ImmutableArray<KeyValuePair<string, string>> JoinedHeaders(HttpRequest request)
    {
        var headers = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(
            request.Headers.Count
        );
        foreach (var (name, values) in request.Headers)
        {
            headers.Add(KeyValuePair.Create(name, values.ToString()));
        }

        return headers.DrainToImmutable();
    }

    /// <summary>Returns the headers that a server behind a reverse proxy would receive.</summary>
    private static ImmutableArray<KeyValuePair<string, string>> ForwardedHeaders(
        HttpRequest request,
        HttpTarget target
    )
    {
        const string Prefix = "x-forwarded-prefix";
        var headers = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(
            request.Headers.Count + 1
        );
        foreach (var (name, values) in request.Headers)
        {
            if (
                !HeaderRules.IsHopByHop(name)
                && !name.Equals(Prefix, StringComparison.OrdinalIgnoreCase)
            )
            {
                foreach (var value in values)
                {
                    headers.Add(KeyValuePair.Create(name, value ?? ""));
                }
            }
        }

        headers.Add(KeyValuePair.Create(Prefix, target.BasePath));
        return headers.DrainToImmutable();
    }

    private static ImmutableArray<KeyValuePair<string, string>> RouteOf(HttpRequest request)
    {
        var route = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(
            request.RouteValues.Count
        );
        foreach (var (name, value) in request.RouteValues)
        {
            if (value is not null)
            {
                route.Add(new(name, Convert.ToString(value, CultureInfo.InvariantCulture)!));
            }
        }

        return route.DrainToImmutable();
    }

    private static ImmutableArray<KeyValuePair<string, string>> HeadersOf(
        HttpRequest request,
        RequestNeeds needs
    ) =>
        [
            .. needs
                .Headers.Where(request.Headers.ContainsKey)
                .Select(name => KeyValuePair.Create(name, request.Headers[name].ToString())),
        ];
}
