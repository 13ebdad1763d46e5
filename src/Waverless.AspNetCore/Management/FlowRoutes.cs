using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps.Reading;
using Waverless.Cluster.Views;
using Waverless.Flow;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes that pause and resume events, and change weights, quotas and named limits.</summary>
/// <remarks>All arguments are in the query, so the audit log contains them.</remarks>
internal sealed class FlowRoutes(NodeAccess node)
{
    private const string None = "none";

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Route(
            string path,
            string[] names,
            Func<ViewQuery, CancellationToken, Task<FlowChangeResult>> change
        ) =>
            routes.MapMethods(
                ApiPath.Root + "flow/" + path,
                [HttpMethods.Post],
                guard.Protect(
                    StoreFailures.HandleErrors(context => HandleAsync(context, names, change))
                )
            );

        string[] target = ["app", "function", "timer", "key"];
        Route("pause", target, (query, ct) => node.Flow.SetPausedAsync(TargetOf(query), true, ct));
        Route(
            "resume",
            target,
            (query, ct) => node.Flow.SetPausedAsync(TargetOf(query), false, ct)
        );
        Route("set-key", ["app", "function", "key", "weight", "backlogMax"], SetKeyAsync);
        Route(
            "set-limit",
            ["name", "concurrency", "rate", "concurrencyPerKey", "ratePerKey", "circuitBreaker"],
            SetLimitAsync
        );
        Route(
            "reset-limit",
            ["name"],
            (query, ct) => node.Flow.SetLimitAsync(NameOf(query), null, ct)
        );
        Route("resume-limit", ["name"], (query, ct) => node.Flow.EndHoldsAsync(NameOf(query), ct));
    }

    private static async Task HandleAsync(
        HttpContext context,
        string[] names,
        Func<ViewQuery, CancellationToken, Task<FlowChangeResult>> change
    )
    {
        ViewResponse response;
        try
        {
            // Without this check, a misspelled or empty 'key' would pause a whole app.
            foreach (var (name, values) in context.Request.Query)
            {
                if (
                    !(names.Contains(name) || TenantParameter.IsApplied(name))
                    || values is not [{ Length: > 0 }]
                )
                {
                    throw new ArgumentException(
                        names.Contains(name)
                            ? $"'{name}' is empty or repeated; expected one value."
                            : $"'{name}' is unknown; expected: {string.Join(", ", names)}."
                    );
                }
            }

            response = ApiJson.ResponseOf(
                await change(ViewResponses.QueryOf(context), context.RequestAborted)
            );
        }
        catch (Exception refusal) when (refusal is ArgumentException or InvalidOperationException)
        {
            response = ViewResponse.Error(ViewResponse.BadRequest, refusal.Message);
        }

        await ViewResponses.WriteAsync(context, response);
    }

    private static FlowTarget TargetOf(ViewQuery query)
    {
        var (app, function) = (query["app"], query["function"]);
        if (function?.Split('/') is [var first, var second] && (app ?? first) == first)
        {
            (app, function) = (first, second);
        }

        var key = TenantRows.IdOf(TenantRows.Selected) ?? query["key"];
        if ((query["key"] ?? key) != key)
        {
            throw new ArgumentException(
                $"The tenant '{key}' is also the fairness key. Omit 'key'."
            );
        }

        return new FlowTarget(app, function, query["timer"], key) switch
        {
            { Function: not null, Timer: not null } => throw new ArgumentException(
                "Name a function or a timer, but not both."
            ),
            { App: null } and not { Function: null, Timer: null } => throw new ArgumentException(
                "Name the app of the function or timer."
            ),
            { App: null, Key: null } => throw new ArgumentException(
                "Name an app, a function, a timer or a key. 'waverless triggers' pauses everything."
            ),
            var target => target,
        };
    }

    private static string NameOf(ViewQuery query) =>
        query["name"]
        ?? throw new ArgumentException("'name' is missing; expected the name of a limit.");

    /// <summary>Returns the current value if the argument is missing, and null for <c>none</c>.</summary>
    private static T? Read<T>(
        ViewQuery query,
        string name,
        T? current,
        Func<string, T?> parse,
        string example
    ) =>
        query[name] switch
        {
            null => current,
            None => default,
            var text => parse(text)
                ?? throw new ArgumentException(
                    $"'{name}' is '{text}'; expected a value such as {example}, or '{None}'."
                ),
        };

    private static T? Number<T>(string text)
        where T : struct, System.Numerics.INumberBase<T> =>
        T.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            ? value
            : null;

    private static LimitRate? Rate(string text) =>
        text.Split('/') is [var first, var second]
        && Number<int>(first) is { } count
        && (DurationSyntax.Parse(second) ?? DurationSyntax.Parse($"1{second}")) is { } period
            ? new(count, period)
            : null;

    private Task<FlowChangeResult> SetKeyAsync(ViewQuery query, CancellationToken ct) =>
        (query["weight"] ?? query["backlogMax"]) is null
            ? throw new ArgumentException("Set a weight or a backlog quota.")
            : node.Flow.ChangeKeyAsync(
                TargetOf(query),
                rule =>
                    rule with
                    {
                        Weight = Read(query, "weight", rule.Weight, Number<double>, "2.5"),
                        BacklogMax = Read(
                            query,
                            "backlogMax",
                            rule.BacklogMax,
                            Number<long>,
                            "10000"
                        ),
                    },
                ct
            );

    private Task<FlowChangeResult> SetLimitAsync(ViewQuery query, CancellationToken ct) =>
        query.Arguments.Count < 2
            ? throw new ArgumentException("Name a limit and at least one new value.")
            : node.Flow.SetLimitAsync(
                NameOf(query),
                limit =>
                    limit with
                    {
                        Concurrency = Read(
                            query,
                            "concurrency",
                            limit.Concurrency,
                            Number<int>,
                            "10"
                        ),
                        Rate = Read(query, "rate", limit.Rate, Rate, "100/1s"),
                        ConcurrencyPerKey = Read(
                            query,
                            "concurrencyPerKey",
                            limit.ConcurrencyPerKey,
                            Number<int>,
                            "2"
                        ),
                        RatePerKey = Read(query, "ratePerKey", limit.RatePerKey, Rate, "5/1s"),
                        CircuitBreaker = Read(
                            query,
                            "circuitBreaker",
                            limit.CircuitBreaker,
                            text =>
                                Rate(text) is { } parts
                                    ? new CircuitBreakerSettings(
                                        parts.Count,
                                        parts.Period,
                                        limit.CircuitBreaker?.IsPerKey == true
                                    )
                                    : null,
                            "5/30s (failures/pause)"
                        ),
                    },
                ct
            );
}
