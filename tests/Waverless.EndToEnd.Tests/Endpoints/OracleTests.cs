using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;

namespace Waverless.EndToEnd.Endpoints;

/// <summary>With strict binding, functions respond as minimal APIs with the same handlers do.</summary>
public sealed class OracleTests
{
    private static readonly string[] Values =
    [
        "1",
        "-7",
        "0",
        "2147483648",
        "10.5",
        "10,5",
        "1e3",
        "%207%20",
        "true",
        "False",
        "x",
        "1,\"b,c\"",
        "a+b%2Bc%26%C3%BC",
        "Large",
        "large",
        "Small,Large",
        "2026-05-01",
        "2026-05-01T12:00:00Z",
        "2026-05-01T12:00:00%2B02:00",
        "12:30",
        "1.02:03:04",
        "0f8fad5b-d9cb-469f-a165-70867728950e",
    ];

    private static readonly string[] Bodies =
    [
        """{"to":"Ada","weight":3}""",
        """{"TO":"Äda","weight":"3","other":[1]}""",
        """{"to":"Ada","weight":"heavy"}""",
        """{"to":"Ada",}""",
        """[{"to":"Ada","weight":3}]""",
        """{"a":1,"b":2}""",
        "[1,2]",
        "{}",
        "null",
        "\"text\"",
        "text",
        "5",
        "",
        "\uFEFF{\"to\":\"Ada\"}",
    ];

    private static readonly string[] MediaTypes =
    [
        "application/json",
        "application/json",
        "application/json; charset=utf-8",
        "application/problem+json",
        "text/plain",
        "application/x-www-form-urlencoded",
        "application/octet-stream",
    ];

    private static readonly string[] Compared = ["Content-Type", "Location", "Content-Disposition"];

    private static readonly Handler[] Handlers =
    [
        .. from method in typeof(OracleHandlers).GetMethods(
            BindingFlags.Public | BindingFlags.Static
        )
        orderby method.Name
        select new Handler(method),
    ];

    [FullRunFact]
    public async Task Generated_functions_and_delegates_respond_as_minimal_apis_do()
    {
        await using var host = await WebHost.StartAsync(
            waverless =>
            {
                waverless.AddOracleHandlers();
                foreach (var handler in Handlers)
                {
                    waverless.AddFunction(
                        $"code/{handler.Name}",
                        handler.Delegate,
                        f =>
                            Array.ForEach(
                                [.. handler.Trigger.Verbs],
                                verb =>
                                    _ = handler.Trigger.Route is { } route
                                        ? f.Http(verb, route)
                                        : f.Http(verb)
                            )
                    );
                }
            },
            use: app =>
                Array.ForEach(
                    Handlers,
                    handler =>
                        app.MapMethods(
                            $"/minimal/{handler.Route}",
                            handler.Methods,
                            handler.Delegate
                        )
                )
        );

        var differences = new List<string>();
        foreach (var handler in Handlers)
        {
            var successes = 0;
            for (var seed = 0; seed < DeepRun.Choose(2, 6) * Values.Length; seed++)
            {
                var (request, expected) = await SendAsync(host, "minimal", handler, seed);
                successes += expected[0] is '2' or '3' ? 1 : 0;
                foreach (var app in (string[])["generated", "code"])
                {
                    if (
                        await SendAsync(host, app, handler, seed) is var (_, actual)
                        && actual != expected
                    )
                    {
                        differences.Add(
                            $"{app} {request}\n    minimal API: {expected}\n    function:    {actual}"
                        );
                    }
                }
            }

            Assert.True(successes > 0, $"No request to {handler.Name} was valid.");
        }

        Assert.True(Handlers.Length >= 60);
        Assert.True(
            differences.Count == 0,
            $"{differences.Count} differences:\n{string.Join('\n', differences.Take(200))}"
        );
    }

    /// <summary>
    /// Sends the request of a seed. Returns the request and the compared parts of the response.
    /// </summary>
    private static async Task<(string Request, string Response)> SendAsync(
        WebHost host,
        string app,
        Handler handler,
        int seed
    )
    {
        var random = new Random(seed);
        string Any(string[] values) => values[random.Next(values.Length)];

        // The first seeds send each value once, with a valid rest.
        var isPlain = seed < Values.Length;
        var value = isPlain ? Values[seed] : Any(Values);
        var query = isPlain
            ? $"?a={value}&b=2"
            : Any([
                "",
                $"?a={value}",
                $"?A={value}&b={Any(Values)}",
                $"?a={value}&a={Any(Values)}",
                "?b=3&c=4",
                "?a=1&a=2&b=1",
                $"?{Bodies[0]}",
            ]);
        var path = handler.Route.IndexOf('{', StringComparison.Ordinal) is > 0 and var brace
            ? handler.Route[..brace] + (isPlain ? "7" : Any(["7", "x", "", "a%20b", "x/y"]))
            : handler.Route;
        var hasOwnMethod =
            isPlain || random.Next(8) > 0 || handler.Route.Contains(':', StringComparison.Ordinal);
        var method = hasOwnMethod ? Any(handler.Methods) : Any(["GET", "POST", "DELETE"]);
        var (body, type) = isPlain
            ? (Bodies[seed % Bodies.Length], MediaTypes[0])
            : (Any(Bodies), Any(MediaTypes));
        using var content =
            method is "GET" or "DELETE" || (!isPlain && random.Next(8) == 0) ? null
            : handler.ReadsForm && random.Next(4) > 0 ? FormOf(value, random.Next(4))
            : WebHost.Content(body, type);
        string[] headers = isPlain || random.Next(2) == 0 ? [$"A: {value}"] : [];
        var described =
            $"{method} {path}{query} {string.Concat(headers)} {content?.Headers.ContentType} "
            + (content is StringContent ? body : "");

        var reply = await host.SendAsync($"{method} /{app}/{path}{query}", content, headers);

        // Only functions explain an error with problem details.
        var shown = Compared
            .Select(name => reply.Headers.GetValueOrDefault(name))
            .Append(Unescape(reply));
        return (
            described,
            reply.Status >= 400 ? $"{reply.Status}" : $"{reply.Status} {string.Join(" ; ", shown)}"
        );
    }

    // A generated function escapes characters as its JSON context does.
    private static string Unescape(Reply reply) =>
        reply is { Status: < 400, Body: ['{', ..] }
        && reply.Headers["Content-Type"].StartsWith("application/json", StringComparison.Ordinal)
            ? JsonNode.Parse(reply.Body)!.ToJsonString()
            : reply.Body;

    private static HttpContent FormOf(string value, int kind)
    {
        KeyValuePair<string, string>[] fields =
        [
            new("a", value),
            new("b", kind == 3 ? value : "2"),
        ];
        if (kind == 0)
        {
            return new FormUrlEncodedContent(fields);
        }

        var form = new MultipartFormDataContent();
        Array.ForEach(fields, field => form.Add(new StringContent(field.Value), field.Key));
        if (kind > 1)
        {
            form.Add(WebHost.Content($"line\n{value}", "text/csv"), "file", "list.csv");
        }

        return form;
    }

    private sealed class Handler(MethodInfo method)
    {
        public string Name { get; } = JsonNamingPolicy.SnakeCaseLower.ConvertName(method.Name);

        public HttpTriggerAttribute Trigger { get; } =
            method.GetCustomAttribute<HttpTriggerAttribute>()!;

        public string Route => Trigger.Route ?? Name;

        public string[] Methods =>
            [.. Trigger.Verbs.Select(verb => verb.ToString().ToUpperInvariant())];

        public bool ReadsForm =>
            method.IsDefined(
                typeof(Microsoft.AspNetCore.Antiforgery.RequireAntiforgeryTokenAttribute)
            );

        public Delegate Delegate =>
            method.CreateDelegate(
                Expression.GetDelegateType([
                    .. method.GetParameters().Select(one => one.ParameterType),
                    method.ReturnType,
                ])
            );
    }
}
