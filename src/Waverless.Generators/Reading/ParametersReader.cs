using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Determines the value that each parameter of a method receives.</summary>
internal sealed class ParametersReader(
    IMethodSymbol method,
    JsonTypes json,
    PlaceholderNames placeholders,
    List<Finding> findings
)
{
    private readonly RequestArgument _request = RequestArgument.Of(method, findings);
    private readonly List<Parameter> _declared = [.. method.Parameters.Select(Parameter.Of)];
    private readonly List<Argument> _arguments = [];
    private readonly List<string> _requiredServices = [];
    private readonly List<string> _payloads = [];

    /// <summary>The parameters, with the members of each group in place of the group.</summary>
    private IEnumerable<Parameter> All =>
        _declared.SelectMany(one => one.IsGroup ? one.Members : [one]);

    private bool HasForm => All.Any(RequestArgument.IsForm);

    /// <summary>Whether simple parameters are always read from the query string.</summary>
    private bool HasOnlyNamedValues =>
        All.Count(IsInput) > 1
        || _request.HasRoute
        || HasForm
        || _declared.Exists(one => one.IsGroup);

    /// <summary>Whether HTTP requests start the function, explicitly or by default.</summary>
    public bool IsHttp =>
        method.Find(Names.Http) is not null
        || Names.TriggerAttributes.All(name => name == Names.Function || method.Find(name) is null);

    private bool IsStartedByKeysOnly =>
        placeholders.HasTriggers
        && method.Find(Names.Http) is null
        && method.Find(Names.Rpc) is null
        && method.Find(Names.Queue) is null
        && method.Find(Names.OnDeadLetter) is null;

    public ParametersReadResult Read()
    {
        _arguments.AddRange(
            _declared.Select(one => one.IsGroup ? ReadGroup(one) : ReadOne(one)).OfType<Argument>()
        );
        if (HasForm && _payloads.Count > 0)
        {
            const string Why =
                "would receive the body, but another parameter reads a form; expected [FromForm]";
            Report(Rules.BadParameter, method, _payloads[0], Why);
        }

        if (_payloads.Count > 1)
        {
            var names = string.Join(" and ", _payloads.Select(name => $"'{name}'"));
            Report(Rules.SeveralPayloads, method, names, method.Name);
        }

        if (IsHttp && _payloads.Count == 0 && !HasForm && !All.Any(ContextArgument.ReachesPayload))
        {
            _requiredServices.Add(".IgnoresPayload()");
        }

        return new ParametersReadResult(_arguments, _requiredServices);
    }

    private Argument? ReadOne(Parameter parameter)
    {
        if (ParameterShape.Validate(parameter) is { } why)
        {
            Report(Rules.BadParameter, parameter, parameter.Name, why);
            return null;
        }

        return Read(parameter) is { } argument ? ParameterRules.Apply(parameter, argument) : null;
    }

    private Argument? ReadGroup(Parameter group)
    {
        var members = group.Members;
        if (
            members.Count == 0
            || ParameterShape.IsOptional(group)
            || members.Any(one => one.IsGroup)
        )
        {
            const string Why =
                "is marked [AsParameters]; expected a type that is neither nullable nor abstract, with "
                + "settable properties or one public constructor, and without another [AsParameters]";
            Report(Rules.BadParameter, group, group.Name, Why);
            return null;
        }

        var values = members.Select(ReadOne).OfType<Argument>().ToList();
        var type = Names.Of(group.Type);
        var isInitialized = members[0].Symbol is IPropertySymbol;
        var list = string.Join(
            ", ",
            members.Zip(
                values,
                (one, value) => isInitialized ? $"@{one.Name} = {value.Value}" : value.Value
            )
        );
        var created = isInitialized ? $"new {type} {{ {list} }}" : $"new {type}({list})";
        return new Argument(
            type,
            ParameterRules.ApplyOwn(type, created),
            values.Exists(one => one.IsAwaited)
        )
        {
            IsValidated = true,
            Members = new EquatableArray<Argument>([.. values]),
        };
    }

    private Argument? Read(Parameter parameter)
    {
        if (ContextArgument.Read(parameter) is { } ofContext)
        {
            if (Names.Of(parameter.Type) == Names.Key && !placeholders.HasTriggers)
            {
                Report(
                    Rules.KeyWithoutTrigger,
                    parameter,
                    parameter.Name,
                    "is the key of a key event, but the function has no key trigger; expected "
                        + "[KvTrigger]"
                );
            }

            if (Names.Of(parameter.Type) == Names.User)
            {
                _requiredServices.Add(".ReadsUser()");
            }

            return ofContext;
        }

        if (
            ServiceArgument.IsMarked(parameter)
            || ServiceArgument.IsTransaction(parameter.Type)
            || parameter.Type.Find(Names.Client) is not null
        )
        {
            return Service(parameter);
        }

        if (_request.Contains(parameter))
        {
            return OfRequest(parameter) is { } value
                ? value with
                {
                    Source = RequestArgument.IsForm(parameter)
                        ? Argument.Form
                        : RequestArgument.InputOf(parameter),
                }
                : null;
        }

        if (IsStartedByKeysOnly && parameter.Type.Find(Names.Entity) is not null)
        {
            return Entity(parameter);
        }

        if (placeholders.Contains(parameter.Name))
        {
            return Part(parameter);
        }

        var isArray = QueryArgument.IsArray(parameter);
        var isQueried =
            IsHttp
            && (isArray || QueryArgument.CanRead(parameter))
            && !RequestArgument.IsBody(parameter);
        var isOnlyQueried = isQueried && !MayBePayload(parameter);
        if (isQueried)
        {
            _requiredServices.Add(RequestArgument.Describe(parameter, "Query"));
        }

        if (isOnlyQueried)
        {
            _requiredServices.Add(".ReadsQuery()");
            var value = QueryArgument.Read(parameter, "Query", parameter.Name);
            return value with { Source = $"Query({Names.Literal(parameter.Name)}" };
        }

        if (IsPayload(parameter))
        {
            _payloads.Add(parameter.Name);
            var payload = (PlainPayload.Read(parameter) ?? Json(parameter)) with
            {
                Source = Argument.Payload,
            };
            if (!isQueried || isArray)
            {
                _requiredServices.Add(RequestArgument.Describe(parameter, null));
            }

            return isQueried ? QueryArgument.OrPayload(parameter, payload) : payload;
        }

        if (parameter.Type.IsAbstract)
        {
            return Service(parameter);
        }

        var type = ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
        Report(Rules.AmbiguousParameter, parameter, parameter.Name, Names.Short(type), json.Name);
        return null;
    }

    private bool IsInput(Parameter parameter) =>
        ContextArgument.Read(parameter) is null
        && !ServiceArgument.IsMarked(parameter)
        && !placeholders.Contains(parameter.Name)
        && !_request.Contains(parameter)
        && (
            IsPayload(parameter)
            || QueryArgument.CanRead(parameter)
            || QueryArgument.IsArray(parameter)
        );

    /// <summary>
    /// Returns whether a parameter that can be read from the query string also accepts the payload. Of
    /// several such parameters, an array comes first, and then a type with only a <c>TryParse</c> method.
    /// </summary>
    private bool MayBePayload(Parameter parameter)
    {
        var isSimple = QueryArgument.IsSimple(parameter);
        var isArray = QueryArgument.IsArray(parameter);
        return IsPayload(parameter)
            && !QueryArgument.IsStrings(parameter)
            && (
                isSimple
                    ? !HasOnlyNamedValues
                    : !HasForm && All.Count(one => IsBodyInput(one, withParsed: !isArray)) <= 1
            );
    }

    private bool IsBodyInput(Parameter parameter, bool withParsed) =>
        IsInput(parameter)
        && IsPayload(parameter)
        && (
            RequestArgument.IsBody(parameter)
            || !(withParsed ? QueryArgument.IsSimple(parameter) : QueryArgument.CanRead(parameter))
        );

    /// <summary>Returns whether the payload can be read as the type of a parameter.</summary>
    private bool IsPayload(Parameter parameter) =>
        PlainPayload.Read(parameter) is not null
        || json.Contains(parameter.Type)
        || json.Contains(ParameterShape.Underlying(parameter.Type) ?? parameter.Type);

    private Argument Service(Parameter parameter)
    {
        var service = ServiceArgument.Read(parameter, "context.Services");
        if (service.Requirement is { } need)
        {
            _requiredServices.Add(need);
        }

        return new Argument(Names.Of(parameter.Type), service.Value);
    }

    private Argument Entity(Parameter parameter)
    {
        const string Entities = "global::Waverless.Runtime.FunctionContextEntityExtensions";
        var type = Names.Of(parameter.Type);
        var isOptional = ParameterShape.IsOptional(parameter) ? "true" : "false";
        _requiredServices.Add($".TakesEntity<{type}>({isOptional})");
        return new Argument(type, $"{Entities}.GetTriggerEntity<{type}>(context)!");
    }

    private Argument? OfRequest(Parameter parameter)
    {
        var value = _request.Read(parameter, IsHttp, out var need, out var why);
        if (value is null)
        {
            Report(Rules.BadParameter, parameter, parameter.Name, why!);
            return null;
        }

        _requiredServices.Add(need);
        return placeholders.Contains(parameter.Name) && Part(parameter) is { } part
            ? value with
            {
                Value = $"context.Key is not null ? ({part.Value}) : ({value.Value})",
            }
            : value;
    }

    private Argument? Part(Parameter parameter)
    {
        var part = PartArgument.Read(
            parameter,
            isAlwaysThere: placeholders.AllContain(parameter.Name),
            out var why
        );
        if (part is null)
        {
            Report(Rules.BadPart, parameter, parameter.Name, why!);
        }

        return part;
    }

    private Argument Json(Parameter parameter)
    {
        if (IsStartedByKeysOnly)
        {
            Report(
                Rules.KeyWithoutTrigger,
                parameter,
                parameter.Name,
                "is JSON, but only key events start the function, and their payload is the key; "
                    + "use FunctionContext.GetJsonAsync to read the value"
            );
        }

        return JsonPayload.Read(parameter, json);
    }

    private void Report(DiagnosticDescriptor rule, Parameter at, params string[] arguments) =>
        Report(
            rule,
            at.Symbol.Locations.Any(place => place.IsInSource) ? at.Symbol : method,
            arguments
        );

    private void Report(DiagnosticDescriptor rule, ISymbol at, params string[] arguments) =>
        findings.Add(Finding.At(rule, at.Locations.FirstOrDefault(), arguments));
}

/// <summary>The result of reading the parameters of a method.</summary>
/// <param name="Arguments">Arguments of the call, in order.</param>
/// <param name="RequiredServices">Services that must be registered.</param>
internal sealed record ParametersReadResult(
    IReadOnlyList<Argument> Arguments,
    IReadOnlyList<string> RequiredServices
);

/// <summary>Reads parameters that receive the payload as JSON.</summary>
internal static class JsonPayload
{
    public static Argument Read(Parameter parameter, JsonTypes json)
    {
        // If the JSON context lacks a nullable type such as int?, read the underlying type (int).
        // The argument can still be null, because OrElse handles an empty payload without reading
        // JSON.
        var type = json.Contains(parameter.Type)
            ? parameter.Type
            : ParameterShape.Underlying(parameter.Type)!;
        var read =
            ParameterShape.AcceptsNull(parameter) && json.Contains(parameter.Type)
                ? "ReadJsonAsync"
                : "ReadNeededJsonAsync";
        var value = $"await {PlainPayload.Payloads}.{read}(context, {json.Metadata(type)})";
        return PlainPayload.OrElse(parameter, value);
    }
}
