using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Primitives;
using Waverless.Apps;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Functions;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.AspNetCore.Users;

/// <summary>A member of the JSON object with the arguments of a call.</summary>
/// <param name="Name">Name of the member.</param>
/// <param name="Parameter">The part of the request that receives the value.</param>
/// <param name="Declaration">Null if the method has no such parameter.</param>
internal sealed record NamedArgument(
    string Name,
    EndpointParameter Parameter,
    ParameterInfo? Declaration
)
{
    public Type Type => Nullable.GetUnderlyingType(Parameter.Type) ?? Parameter.Type;

    public bool IsBinary => Parameter is { Part: null, IsJson: false } && Type != typeof(string);

    public bool IsList =>
        Parameter.Part is not null && (Type.IsArray || Type == typeof(StringValues));

    public bool IsRequired => !Parameter.IsOptional && !IsList;
}

/// <summary>Converts named arguments to the route values, query string and body of a request.</summary>
/// <remarks>Headers are not arguments, because a proxy in front of the host can set them.</remarks>
internal sealed class NamedArguments
{
    private readonly List<NamedArgument> _all = [];
    private readonly RoutePattern _pattern;

    public NamedArguments(OwnRoute? route, HttpTrigger trigger, RoutePattern pattern)
    {
        _pattern = pattern;
        var declared = EndpointDescription.DeclarationsOf(route?.Declared.Method).ToList();
        var parameters = route?.Declared.Parameters ?? [];
        var mayReadBody =
            route is null
            || (
                parameters.IsEmpty
                && declared.Exists(one => one.ParameterType == typeof(FunctionContext))
            );
        var body =
            route?.Body
            ?? (
                mayReadBody && trigger.Verb != HttpVerb.Get
                    ? EndpointParameter.OfBody(typeof(object), isOptional: true)
                    : null
            );
        foreach (var part in pattern.Parameters)
        {
            var bound = parameters.FirstOrDefault(one =>
                one.Part == RequestPart.Route && pattern.GetParameter(one.Name) == part
            );
            var isOptional = part.IsOptional || part.IsCatchAll || part.Default is not null;
            Add(
                new(
                    RequestPart.Route,
                    bound?.Name ?? part.Name,
                    bound?.Type ?? typeof(string),
                    isOptional
                )
            );
        }

        foreach (var one in parameters.Where(one => one.Part == RequestPart.Query))
        {
            Add(one);
        }

        if (body is not null)
        {
            declared.RemoveAll(candidate =>
                parameters.Any(one =>
                    one.Part is not null && EndpointDescription.Declares(candidate, one)
                )
            );

            // An array without an attribute is declared twice: as the body and as a query parameter.
            if (
                !declared.Exists(one => one.ParameterType == body.Type)
                && _all.Find(one => one.IsList && one.Type == body.Type) is { } twin
            )
            {
                _all[_all.IndexOf(twin)] = twin with { Parameter = body };
            }
            else
            {
                Add(body);
            }
        }

        void Add(EndpointParameter parameter)
        {
            var found = declared.Find(one => EndpointDescription.Declares(one, parameter));
            _all.Add(
                new(
                    parameter.Part is null ? found?.Name ?? "body" : parameter.Name,
                    parameter,
                    found
                )
            );
        }
    }

    public IReadOnlyList<NamedArgument> All => _all;

    public bool IsAmbiguous => _all.DistinctBy(one => one.Name).Count() < _all.Count;

    /// <summary>Sets the path and query string of a request, and returns its body.</summary>
    /// <exception cref="InvocationRefusedException">An argument is unknown, missing or invalid.</exception>
    public Payload Apply(JsonElement arguments, HttpRequest request)
    {
        var (given, payload) = (Read(arguments), Payload.None);
        List<KeyValuePair<string, string?>> query = [];
        foreach (var argument in _all)
        {
            var name = argument.Name;
            var isGiven =
                given.TryGetValue(name, out var value) && value.ValueKind != JsonValueKind.Null;
            if (!isGiven && argument.IsRequired)
            {
                throw Invalid(name, "is missing");
            }

            if (argument.Parameter.Part == RequestPart.Route)
            {
                SetRouteValue(request, name, isGiven ? TextOf(argument, value) : null);
            }
            else if (isGiven && argument.Parameter.Part is null)
            {
                payload = BodyOf(argument, value);
                request.ContentType = payload.ContentType;
                request.Method = HttpHead.HasNoBody(request.Method) ? "POST" : request.Method;
            }
            else if (isGiven)
            {
                JsonElement[] items =
                    argument.IsList && value.ValueKind == JsonValueKind.Array
                        ? [.. value.EnumerateArray()]
                        : [value];
                query.AddRange(
                    items.Select(item => KeyValuePair.Create(name, (string?)TextOf(argument, item)))
                );
            }
        }

        request.QueryString = QueryString.Create(query);
        request.Path = new(
            string.Concat(
                _pattern.PathSegments.SelectMany(segment =>
                    segment.Parts.Select(part => TextOf(part, request)).Prepend("/")
                )
            )
        );
        return payload;
    }

    private static string TextOf(RoutePatternPart part, HttpRequest request) =>
        part switch
        {
            RoutePatternParameterPart parameter => $"{request.RouteValues[parameter.Name]}",
            RoutePatternLiteralPart literal => literal.Content,
            _ => ((RoutePatternSeparatorPart)part).Content,
        };

    /// <summary>Returns the text for a query or route, whose parsers have other rules than JSON.</summary>
    private static string TextOf(NamedArgument argument, JsonElement value)
    {
        var type = argument.Type.GetElementType() ?? argument.Type;
        type = Nullable.GetUnderlyingType(type) ?? type;
        var code = Type.GetTypeCode(type);
        var isNumeric = !type.IsEnum && code is >= TypeCode.SByte and <= TypeCode.Decimal;
        var text = value.ValueKind switch
        {
            JsonValueKind.String => value.GetString()!,
            JsonValueKind.Number
                when isNumeric
                    && code is not (TypeCode.Single or TypeCode.Double)
                    && ExactDecimalOf(value) is { } number => (
                code != TypeCode.Decimal && decimal.IsInteger(number)
                    ? decimal.Truncate(number)
                    : number
            ).ToString(CultureInfo.InvariantCulture),
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
            _ => throw Invalid(argument.Name, "is not a string, a number or a boolean"),
        };
        return isNumeric && text.Contains(',', StringComparison.Ordinal)
                ? throw Invalid(argument.Name, "has a comma; expected a number such as 1.5")
            : type.IsEnum && ScriptValues.IsUndefined(type, Encoding.UTF8.GetBytes(text))
                ? throw Invalid(argument.Name, $"is not a value of {type.Name}")
            : text;
    }

    /// <summary>Returns null if the number is too large or too small for a decimal.</summary>
    private static decimal? ExactDecimalOf(JsonElement value) =>
        value.TryGetDecimal(out var number)
        && double.Parse(number.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture)
            == value.GetDouble()
            ? number
            : null;

    private static Payload BodyOf(NamedArgument argument, JsonElement value) =>
        !argument.IsBinary
            ? Payload.From(Encoding.UTF8.GetBytes(value.GetRawText()), MediaType.Json)
        : value.ValueKind == JsonValueKind.String && value.TryGetBytesFromBase64(out var bytes)
            ? Payload.From(bytes, "application/octet-stream")
        : throw Invalid(argument.Name, "is not a Base64 string");

    private static InvocationRefusedException Invalid(string name, string reason) =>
        new(InvocationStatus.BadPayload, $"The argument '{name}' {reason}.");

    private Dictionary<string, JsonElement> Read(JsonElement arguments)
    {
        Dictionary<string, JsonElement> given = [];
        if (arguments.ValueKind != JsonValueKind.Object)
        {
            return arguments.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null
                ? given
                : throw new InvocationRefusedException(
                    InvocationStatus.BadPayload,
                    "The arguments are not a JSON object."
                );
        }

        foreach (var member in arguments.EnumerateObject())
        {
            if (
                !_all.Exists(one => one.Name == member.Name)
                || !given.TryAdd(member.Name, member.Value)
            )
            {
                var names = string.Join(", ", _all.Select(one => $"'{one.Name}'"));
                throw Invalid(
                    member.Name,
                    $"is unknown or repeated; expected {(_all is [] ? "none" : names)}"
                );
            }
        }

        return given;
    }

    /// <summary>Accepts only values that routing could produce, because functions rely on that.</summary>
    private void SetRouteValue(HttpRequest request, string name, string? text)
    {
        var (part, http) = (_pattern.GetParameter(name)!, request.HttpContext);
        request.RouteValues.Remove(name);
        request.RouteValues[part.Name] = text ?? part.Default;
        if (
            text?.Split('/') is { } segments
            && (
                Array.Exists(segments, one => one is "" or "." or "..")
                || (segments.Length > 1 && !part.IsCatchAll)
                || !part.ParameterPolicies.All(Matches)
            )
        )
        {
            throw Invalid(name, $"does not match the route '{_pattern.RawText}'");
        }

        bool Matches(RoutePatternParameterPolicyReference policy) =>
            http.RequestServices.GetRequiredService<ParameterPolicyFactory>().Create(part, policy)
                is not IRouteConstraint constraint
            || constraint.Match(
                http,
                null,
                name,
                request.RouteValues,
                RouteDirection.IncomingRequest
            );
    }
}
