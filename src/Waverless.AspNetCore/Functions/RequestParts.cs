using System.Collections.Immutable;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Waverless.Apps;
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
        HttpTrigger trigger
    )
    {
        var readers = function.App.Loaded.Traits.RequestReaders;
        var needs = readers.GetValueOrDefault(function.Address.Function, RequestNeeds.None);
        var readsUser = needs.User || function.App.Loaded.Traits.ReadsUser;
        if (trigger.Route is null && needs.IsEmpty && !readsUser)
        {
            return null;
        }

        return new RequestValues
        {
            Route = trigger.Route is null ? null : RouteOf(context.Request),
            Headers = HeadersOf(context.Request, needs),
            User = readsUser ? context.User : null,
        };
    }

    /// <summary>Returns the query string and all headers.</summary>
    public static HttpHead HeadOf(HttpRequest request)
    {
        var headers = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(
            request.Headers.Count
        );
        foreach (var (name, values) in request.Headers)
        {
            headers.Add(KeyValuePair.Create(name, values.ToString()));
        }

        var query = request.QueryString.Value is { Length: > 0 } text ? text[1..] : "";
        return new HttpHead(query, headers.DrainToImmutable());
    }

    private static ImmutableArray<KeyValuePair<string, string>> RouteOf(HttpRequest request) =>
        [
            .. request
                .RouteValues.Where(value => value.Value is not null)
                .Select(value =>
                    KeyValuePair.Create(
                        value.Key,
                        Convert.ToString(value.Value, CultureInfo.InvariantCulture)!
                    )
                ),
        ];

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
