namespace Waverless.Runtime.Managed;

/// <summary>Where the value of a parameter comes from.</summary>
internal enum ArgumentSource
{
    /// <summary>The type is neither a known service nor readable from the request.</summary>
    Unknown,
    Context,
    Service,

    /// <summary>The part of the request that an attribute, the type or the route selects.</summary>
    Request,
    KeyPart,
    Entity,
    Query,
    Payload,

    /// <summary>The query string or the payload, whichever contains the value.</summary>
    QueryOrPayload,
}

/// <summary>The source of a parameter.</summary>
/// <param name="Facts">The parameter.</param>
/// <param name="Source">Where its value comes from.</param>
internal sealed record BoundParameter(ParameterFacts Facts, ArgumentSource Source)
{
    public bool IsPayload => Source is ArgumentSource.Payload or ArgumentSource.QueryOrPayload;
}

/// <summary>
/// Decides how the parameters of a function are bound. The runtime and the source generator both compile
/// this file. The <c>Refuse</c> methods return a phrase that completes "The parameter 'x' ...", or null
/// if the parameter is valid.
/// </summary>
internal sealed class BindingRules
{
    private const string FormType = "Microsoft.AspNetCore.Http.IForm";

    // The first source that fits wins. The orders differ, and released programs can depend on either.
    private static readonly ArgumentSource[] DelegateOrder =
    [
        ArgumentSource.Request,
        ArgumentSource.Context,
        ArgumentSource.KeyPart,
        ArgumentSource.Service,
        ArgumentSource.Entity,
    ];
    private static readonly ArgumentSource[] MethodOrder =
    [
        ArgumentSource.Context,
        ArgumentSource.Service,
        ArgumentSource.Request,
        ArgumentSource.Entity,
        ArgumentSource.KeyPart,
    ];

    /// <summary>Whether the function is a delegate. False for a method with attributes.</summary>
    public bool IsDelegate { get; init; }

    /// <summary>Whether simple parameters are bound by name, as in an HTTP request.</summary>
    public bool IsHttp { get; init; }

    /// <summary>Whether the function has an HTTP trigger, or is a tool.</summary>
    public bool TakesRequests { get; init; }

    /// <summary>Whether the function splits or gathers, and gets the parameters of its run by name.</summary>
    public bool IsInRun { get; init; }

    /// <summary>Names of the values in the function's routes. Null if it has no route of its own.</summary>
    public IReadOnlyList<string>? RouteNames { get; init; }

    public bool HasKeyTriggers { get; init; }

    public bool IsStartedByKeysOnly { get; init; }

    /// <summary>Whether a parameter has <c>[AsParameters]</c>.</summary>
    public bool HasGroup { get; init; }

    /// <summary>Returns the source of each parameter. Pass the members of a group in its place.</summary>
    public BoundParameter[] Bind(IReadOnlyList<ParameterFacts> parameters)
    {
        var hasForm = parameters.Any(IsForm);
        var inputs = parameters
            .Where(one => FixedSourceOf(one) is null)
            .Where(one => one.Payload != PayloadForm.None || one.Text != TextForm.None)
            .ToList();
        return
        [
            .. parameters.Select(one => new BoundParameter(
                one,
                FixedSourceOf(one) ?? InputSourceOf(one, inputs, hasForm)
            )),
        ];
    }

    /// <summary>
    /// Returns the name of the request part that an attribute, the type or the route selects, or null.
    /// </summary>
    public string? PartOf(ParameterFacts parameter) =>
        parameter switch
        {
            { ValueName: null } or { From: "Body" or "Services" } => null,
            { From: { } part } => part,
            { TypeName: FormType + "File" or FormType + "FileCollection" } => "Form",
            { TypeName: FormType + "Collection" } => "Form",
            _ => IsInRoute(parameter) ? "Route" : null,
        };

    public bool IsForm(ParameterFacts parameter) => PartOf(parameter) == "Form";

    /// <summary>Returns whether a key event supplies the value, even if requests supply it too.</summary>
    public static bool IsKeyPart(ParameterFacts parameter) =>
        parameter is { IsInSomeKeys: true, IsInjected: false };

    public static string? RefuseType(bool isByRef, bool isStackOnly) =>
        isByRef ? "is ref, out or in; expected a value"
        : isStackOnly
            ? "has a type that functions cannot use; for bytes, expected byte[], "
                + "ReadOnlyMemory<byte> or ReadOnlySequence<byte>"
        : null;

    public static string? RefuseGroup(bool canBeCreated, bool isOptional, bool hasGroup) =>
        canBeCreated && !isOptional && !hasGroup
            ? null
            : "is marked [AsParameters]; expected a type that is neither nullable nor abstract, with "
                + "settable properties or one public constructor, and without another [AsParameters]";

    public string? RefuseKey(string? typeName) =>
        typeName == "Waverless.Kv.KvKey" && !HasKeyTriggers
            ? "receives the key of a key event, but the function has no key trigger; expected "
                + (IsDelegate ? "OnSet, OnNew or OnDelete" : "[KvTrigger]")
            : null;

    public string? RefuseRequest(BoundParameter bound)
    {
        var (facts, part) = (bound.Facts, PartOf(bound.Facts));
        var isParsed = facts.Text != TextForm.None && !(part == "Route" && facts.IsList);
        return bound.Source != ArgumentSource.Request ? null
            : part is not ("Route" or "Query" or "Header" or "Form")
                ? $"is marked [From{part}], which functions do not support; expected [FromRoute], "
                    + "[FromQuery], [FromHeader], [FromForm], [FromBody] or [FromServices]"
            : !isParsed && part != "Form"
                ? "receives a value from the request, but its type "
                    + (IsDelegate ? "does not implement" : "is not")
                    + " IParsable and has no TryParse; expected a type such as string, int or an enum"
            : part == "Route" && !IsInRoute(facts)
                ? $"receives the route value '{facts.ValueName}', but no route of the function contains it; "
                    + $"expected a route such as 'orders/{{{facts.ValueName}}}'"
            : !TakesRequests && !facts.IsOptional && !(IsInRun && part == "Query")
                ? "receives a value from HTTP requests, but no request starts the function; expected an "
                    + "HTTP trigger or a nullable parameter"
            : null;
    }

    public static string? RefuseKeyPart(BoundParameter bound) =>
        bound.Source is not (ArgumentSource.KeyPart or ArgumentSource.Request) ? null
        : !IsKeyPart(bound.Facts) ? null
        : !bound.Facts.CanBeKeyPart
            ? "has the name of a key placeholder, but its type does not implement ISpanParsable; expected "
                + "a type such as string, int, long or Guid, or a strongly typed id"
        : bound.Facts is { IsOptional: false, IsInAllKeys: false }
            ? "has the name of a placeholder that only some of the function's key patterns contain; "
                + "expected a nullable parameter"
        : null;

    public string? RefuseJson(BoundParameter bound) =>
        IsStartedByKeysOnly && bound is { IsPayload: true, Facts.Payload: PayloadForm.Json }
            ? "would receive the payload, but the function is started only by key events, whose payload is "
                + "the key, not JSON; expected a KvKey or string parameter, or a registered service. Read "
                + "the value with FunctionContext.GetJsonAsync"
            : null;

    public string? RefuseBody(BoundParameter bound, IEnumerable<BoundParameter> all) =>
        bound.IsPayload && all.Any(one => IsForm(one.Facts))
            ? "would receive the body, but another parameter reads a form; expected [FromForm] or a service"
            : null;

    /// <summary>Returns a source that does not depend on the other parameters. Null for none.</summary>
    private ArgumentSource? FixedSourceOf(ParameterFacts parameter)
    {
        foreach (var source in IsDelegate ? DelegateOrder : MethodOrder)
        {
            var fits = source switch
            {
                ArgumentSource.Context => parameter.IsContext,
                ArgumentSource.Request => PartOf(parameter) is not null,
                ArgumentSource.KeyPart => IsKeyPart(parameter),
                ArgumentSource.Entity => parameter.IsEntity && IsStartedByKeysOnly,
                _ => parameter.IsService || parameter.IsInjected || parameter.From == "Services",
            };
            if (fits)
            {
                return source;
            }
        }

        return null;
    }

    private ArgumentSource InputSourceOf(
        ParameterFacts input,
        List<ParameterFacts> inputs,
        bool hasForm
    )
    {
        if (IsInRun && input.Text != TextForm.None && input.From != "Body")
        {
            // A part or share is never a query parameter.
            var body = inputs.Find(one => one.From == "Body" || one.Text == TextForm.None);
            var isBody = input == (body ?? inputs[0]) && input.Payload != PayloadForm.None;
            return isBody ? ArgumentSource.Payload : ArgumentSource.Query;
        }

        if (!IsHttp || input.Text == TextForm.None || input.From == "Body")
        {
            return input.Payload != PayloadForm.None ? ArgumentSource.Payload
                : input.IsAbstract ? ArgumentSource.Service
                : ArgumentSource.Unknown;
        }

        var acceptsPayload = input.Text switch
        {
            _ when hasForm || input.Payload == PayloadForm.None => false,
            TextForm.Simple => inputs.Count == 1 && RouteNames is null && !HasGroup,
            TextForm.StringValues => false,
            _ => inputs.Count(one => RankOf(one) >= RankOf(input)) == 1,
        };
        return acceptsPayload ? ArgumentSource.QueryOrPayload : ArgumentSource.Query;
    }

    /// <summary>Ranks the inputs that compete for the payload. The highest rank wins.</summary>
    private int RankOf(ParameterFacts input) =>
        input switch
        {
            { Payload: PayloadForm.None } => 0,
            { From: "Body" } or { Text: TextForm.None or TextForm.Array } => 2,
            { Text: TextForm.StringValues } => IsDelegate ? 0 : 2,
            { Text: TextForm.TryParse } => 1,
            _ => 0,
        };

    private bool IsInRoute(ParameterFacts parameter) =>
        RouteNames?.Contains(parameter.ValueName, StringComparer.OrdinalIgnoreCase) == true;
}
