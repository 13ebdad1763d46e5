using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;
using Waverless.Generators.Reading.Entities;
using Waverless.Runtime.Managed;

namespace Waverless.Generators.Reading;

/// <summary>Creates the argument for each parameter, as <see cref="BindingRules"/> decides.</summary>
internal sealed class ParametersReader
{
    private readonly IMethodSymbol _method;
    private readonly JsonTypes _json;
    private readonly StageReader _stage;
    private readonly List<Finding> _findings;
    private readonly List<Parameter> _declared;
    private readonly BindingRules _rules;
    private readonly List<string> _requiredServices = [];

    /// <summary>The parameters, with the members of each group in place of the group.</summary>
    private readonly List<Parameter> _all;
    private readonly BoundParameter[] _bound;

    public ParametersReader(
        IMethodSymbol method,
        JsonTypes json,
        PlaceholderNames placeholders,
        StageReader stage,
        List<Finding> findings
    )
    {
        _stage = stage;
        (_method, _json, _findings) = (method, json, findings);
        _declared = [.. method.Parameters.Select(Parameter.Of)];
        _all = [.. _declared.SelectMany(one => one.IsGroup ? one.Members : [one])];
        _rules = new()
        {
            IsHttp = method.IsBoundAsRequest(),
            TakesRequests = method.TakesRequests(),
            IsInRun = (method.Find(Names.Split) ?? method.Find(Names.Gather)) is not null,
            RouteNames = RequestArgument.Of(method, findings).RouteNames,
            HasKeyTriggers = placeholders.HasTriggers,
            IsStartedByKeysOnly =
                placeholders.HasTriggers
                && !method.TakesRequests()
                && method.Find(Names.Rpc) is null
                && method.Find(Names.Queue) is null
                && method.Find(Names.OnDeadLetter) is null,
            HasGroup = _declared.Exists(one => one.IsGroup),
        };
        _bound = _rules.Bind(_all.ConvertAll(one => FactsOf(one, placeholders)));
    }

    /// <summary>Whether HTTP requests start the function, explicitly or by default.</summary>
    public bool IsHttp => _rules.IsHttp;

    public ParametersReadResult Read()
    {
        var arguments = _declared
            .Select(one => one.IsGroup ? ReadGroup(one) : ReadOne(one))
            .OfType<Argument>()
            .ToList();
        var payloads = _all.Where((_, index) => _bound[index].IsPayload).ToList();
        if (payloads.Count > 1)
        {
            var names = string.Join(" and ", payloads.Select(one => $"'{one.Name}'"));
            Report(Rules.SeveralPayloads, _method, names, _method.Name);
        }

        var readsBody = payloads.Count > 0 || _bound.Any(one => _rules.IsForm(one.Facts));
        if (!readsBody && !_all.Any(ContextArgument.ReachesPayload))
        {
            _requiredServices.Add(".IgnoresPayload()");
        }

        return new ParametersReadResult(arguments, _requiredServices);
    }

    private ParameterFacts FactsOf(Parameter parameter, PlaceholderNames placeholders)
    {
        var type = parameter.Type;
        var value = ParameterShape.Underlying(type) ?? type;
        return RequestArgument.FactsOf(parameter) with
        {
            IsOptional = ParameterShape.IsOptional(parameter),
            IsContext = ContextArgument.Read(parameter) is not null,
            IsInjected = (parameter.Find(Names.Inject) ?? parameter.Find(Names.Keyed)) is not null,
            IsService =
                ServiceArgument.IsTransaction(type)
                || Names.Of(type) == Names.SqlQueue
                || type.Find(Names.Client) is not null,
            IsAbstract = type.IsAbstract,
            IsEntity = type.Find(Names.Entity) is not null,
            IsInSomeKeys = placeholders.Contains(parameter.Name),
            IsInAllKeys = placeholders.AllContain(parameter.Name),
            CanBeKeyPart =
                QueryParsers.Implements(value, "ISpanParsable") || IdTypes.Contains(value),
            Text = QueryArgument.FormOf(parameter),
            Payload =
                PlainPayload.Read(parameter) is not null || _stage.Binds(parameter)
                    ? PayloadForm.Plain
                : IsJson(type) || IsJson(value) ? PayloadForm.Json
                : PayloadForm.None,
        };
    }

    // In a request, a simple value that the context lacks comes from the query string.
    private bool IsJson(ITypeSymbol type) =>
        !IsHttp && (_method.Find(Names.Queue) ?? _method.Find(Names.Rpc)) is not null
            ? _json.Accepts(type)
            : _json.Contains(type);

    private Argument? ReadOne(Parameter parameter)
    {
        var bound = _bound[_all.IndexOf(parameter)];
        var isRefused =
            Refuse(Rules.BadParameter, parameter, ParameterShape.Validate(parameter))
            || Refuse(Rules.KeyWithoutTrigger, parameter, _rules.RefuseKey(bound.Facts.TypeName))
            || Refuse(Rules.BadParameter, parameter, _rules.RefuseRequest(bound))
            || Refuse(Rules.BadPart, parameter, BindingRules.RefuseKeyPart(bound))
            || Refuse(Rules.BadParameter, parameter, _rules.RefuseBody(bound, _bound))
            || Refuse(Rules.KeyWithoutTrigger, parameter, _rules.RefuseJson(bound));
        return !isRefused && Read(parameter, bound) is { } argument
            ? ParameterRules.Apply(parameter, argument)
            : null;
    }

    private Argument? ReadGroup(Parameter group)
    {
        var members = group.Members;
        var reason = BindingRules.RefuseGroup(
            canBeCreated: members.Count > 0,
            ParameterShape.IsOptional(group),
            members.Any(one => one.IsGroup)
        );
        if (Refuse(Rules.BadParameter, group, reason))
        {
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

    private Argument? Read(Parameter parameter, BoundParameter bound)
    {
        switch (bound.Source)
        {
            case ArgumentSource.Context:
                if (Names.Of(parameter.Type) == Names.User)
                {
                    _requiredServices.Add(".ReadsUser()");
                }

                return ContextArgument.Read(parameter);
            case ArgumentSource.Service:
                return Service(parameter);
            case ArgumentSource.Request:
                return OfRequest(parameter, bound.Facts);
            case ArgumentSource.Entity:
                return Entity(parameter);
            case ArgumentSource.KeyPart:
                return PartArgument.Read(parameter);
            case ArgumentSource.Query:
                _requiredServices.Add(RequestArgument.Describe(parameter, "Query"));
                _requiredServices.Add(".ReadsQuery()");
                var value = QueryArgument.Read(parameter, "Query", parameter.Name);
                return value with { Source = $"Query({Names.Literal(parameter.Name)}" };
            case ArgumentSource.QueryOrPayload:
                _requiredServices.Add(RequestArgument.Describe(parameter, "Query"));
                return QueryArgument.OrPayload(parameter, Payload(parameter, bound.Facts.IsList));
            case ArgumentSource.Payload when _stage.Binds(parameter):
                var (argument, description) = _stage.ReadPayload(parameter);
                _requiredServices.Add(description);
                return argument;
            case ArgumentSource.Payload:
                return Payload(parameter, isDescribed: true);
            default:
                var type = ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
                Report(
                    Rules.AmbiguousParameter,
                    parameter,
                    parameter.Name,
                    Names.Short(type),
                    _json.Name
                );
                return null;
        }
    }

    private Argument Payload(Parameter parameter, bool isDescribed)
    {
        if (isDescribed)
        {
            _requiredServices.Add(RequestArgument.Describe(parameter, null));
        }

        var payload = PlainPayload.Read(parameter) ?? JsonPayload.Read(parameter, _json);
        return payload with { Source = Argument.Payload };
    }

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

    private Argument OfRequest(Parameter parameter, ParameterFacts facts)
    {
        var isDescribed = IsHttp || PartitionReader.KeysOf(_method).Any();
        var value = RequestArgument.Read(
            parameter,
            _rules.PartOf(facts)!,
            isDescribed,
            out var need
        );
        _requiredServices.Add(need);
        return BindingRules.IsKeyPart(facts) && PartArgument.Read(parameter) is var part
            ? value with
            {
                Value = $"context.Key is not null ? ({part.Value}) : ({value.Value})",
            }
            : value;
    }

    /// <summary>Reports the reason why a parameter is invalid. Returns false if there is none.</summary>
    private bool Refuse(DiagnosticDescriptor rule, Parameter parameter, string? reason)
    {
        if (reason is not null)
        {
            Report(rule, parameter, parameter.Name, reason);
        }

        return reason is not null;
    }

    private void Report(DiagnosticDescriptor rule, Parameter at, params string[] arguments) =>
        Report(
            rule,
            at.Symbol.Locations.Any(place => place.IsInSource) ? at.Symbol : _method,
            arguments
        );

    private void Report(DiagnosticDescriptor rule, ISymbol at, params string[] arguments) =>
        _findings.Add(Finding.At(rule, at.Locations.FirstOrDefault(), arguments));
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
        var type = json.PayloadTypeOf(parameter.Type);
        var read =
            ParameterShape.AcceptsNull(parameter)
            && SymbolEqualityComparer.Default.Equals(type, parameter.Type)
                ? "ReadNullableJsonAsync"
                : "ReadNeededJsonAsync";
        var value = $"await {PlainPayload.Payloads}.{read}(context, {json.Metadata(type)})";
        return PlainPayload.OrElse(parameter, value);
    }
}
