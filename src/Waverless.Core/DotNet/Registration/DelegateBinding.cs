using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Jobs.Methods;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds the parameters and the return value of a delegate. The signature is checked when the
/// function is added. Parameters that depend on registered services are checked when the node
/// starts.
/// </summary>
[RequiresUnreferencedCode(ReflectionWarning)]
[RequiresDynamicCode(ReflectionWarning)]
internal sealed class DelegateBinding
{
    public const string ReflectionWarning =
        "Binding a delegate and serializing its JSON require reflection; use an overload with "
        + "JsonTypeInfo or one that takes a FunctionContext.";

    private readonly Delegate _function;
    private readonly FunctionDeclaration _declaration;
    private readonly (FunctionParameter Parameter, ParameterGroup? Group)[] _declared;

    /// <summary>The parameters, with the members of each group in place of the group.</summary>
    private readonly FunctionParameter[] _parameters;
    private readonly ResponseBinder _response;
    private readonly ResponseBinder? _ownWriter;
    private readonly BindingRules _rules;

    /// <summary>Checks the signature of a delegate.</summary>
    /// <exception cref="SignatureException">The signature is not supported.</exception>
    public DelegateBinding(FunctionDeclaration declaration, Delegate function)
    {
        _function = function;
        _declaration = declaration;
        if (!function.HasSingleTarget)
        {
            throw new SignatureException("The delegate has several targets; expected one.");
        }

        if (function.Method.ContainsGenericParameters)
        {
            throw new SignatureException("The delegate's method has unbound type parameters.");
        }

        if (AsyncVoid.Is(function.Method))
        {
            throw new SignatureException(
                "The delegate's method is async void; expected async Task."
            );
        }

        _declared =
        [
            .. FunctionParameter
                .Of(function)
                .Select(Adapt)
                .Select(one => (one, ParameterGroup.Find(one))),
        ];
        _parameters = [.. _declared.SelectMany(one => one.Group?.Members ?? [one.Parameter])];
        var manifest = declaration.Manifest;
        var routes = manifest.Http.Select(http => http.Route).OfType<string>().ToList();
        _rules = new()
        {
            IsDelegate = true,
            IsHttp = manifest.TakesRequests || declaration.HasNoTrigger,
            TakesRequests = manifest.TakesRequests,
            IsInRun = manifest.IsStage,
            RouteNames = routes is [] ? null : [.. routes.SelectMany(NamesOf)],
            HasKeyTriggers = !manifest.Triggers.IsEmpty,
            IsStartedByKeysOnly = manifest.IsStartedByKeysOnly,
            HasGroup = Array.Exists(_declared, one => one.Group is not null),
        };
        foreach (var parameter in _parameters)
        {
            var type = parameter.Type;
            parameter.Refuse(
                BindingRules.RefuseType(type.IsByRef, type.IsByRefLike || type.IsPointer)
                    ?? _rules.RefuseKey(type.FullName)
            );
        }

        var returned = function.Method.ReturnType;
        _ownWriter = declaration.Signature?.FindWriter(
            ResponseBinding.ValueOf(returned),
            function.Method
        );
        _response = ResponseBinding.For(returned, _ownWriter);
    }

    /// <inheritdoc cref="FunctionDeclaration.HasOwnWriter"/>
    public bool HasOwnWriter => _ownWriter is not null;

    /// <inheritdoc cref="FunctionDeclaration.JsonResult"/>
    public Type? JsonResult =>
        _declaration.Signature is null || HasOwnWriter
            ? null
            : ResponseBinding.JsonTypeOf(_function.Method.ReturnType);

    /// <summary>The parameter that takes the entity of a key event. Null if there is none.</summary>
    public TriggerEntity? Entity =>
        _rules.IsStartedByKeysOnly
        && Array.FindAll(_parameters, one => QueryParsers.Implements(one.Type, typeof(IEntity<>)))
            is [var first, ..]
            ? TriggerEntity.Describe(first)
            : _declaration.TriggerEntity;

    /// <summary>Binds the parameters and returns the function.</summary>
    /// <param name="known">
    /// Determines which types are registered services. Null if no type is a service.
    /// </param>
    /// <exception cref="SignatureException">
    /// Several parameters could be the payload, or a service is not registered.
    /// </exception>
    public ManagedFunction Bind(IServiceProviderIsService? known)
    {
        var all = _rules.Bind(Array.ConvertAll(_parameters, one => FactsOf(one, known)));
        BoundParameter Bound(FunctionParameter one) => all[Array.IndexOf(_parameters, one)];
        foreach (var parameter in _parameters)
        {
            var bound = Bound(parameter);
            parameter.Refuse(
                _rules.RefuseRequest(bound)
                    ?? BindingRules.RefuseKeyPart(bound)
                    ?? _rules.RefuseBody(bound, all)
                    ?? _rules.RefuseJson(bound)
            );
        }

        var entity = EntityOf(
            Array.FindAll(_parameters, one => Bound(one).Source == ArgumentSource.Entity)
        );
        var payloads = _parameters.Where(one => Bound(one).IsPayload).ToList();
        if (payloads.Count > 1)
        {
            throw new SignatureException(
                $"The parameters {string.Join(" and ", payloads)} could each be the payload; "
                    + "expected at most one. If the others are services, register their types, "
                    + "or mark the parameters [Inject] or [FromKeyedServices]."
            );
        }

        ParameterBinder Validated(FunctionParameter one) =>
            ParameterRules.Apply(one, BinderOf(one, Bound(one), known));
        var handler = new DelegateHandler(
            _function,
            [
                .. _declared.Select(one =>
                    one.Group?.Bind([.. one.Group.Members.Select(Validated)])
                    ?? Validated(one.Parameter)
                ),
            ],
            Array.FindIndex(_declared, one => payloads.Contains(one.Parameter)),
            payloads,
            _response
        )
        {
            CreateSteps = returned => ResponseBinding.StepsFor(returned, _ownWriter),
        };
        var described = _parameters
            .OrderBy(one => Bound(one).Source == ArgumentSource.Request ? 0 : 1)
            .SelectMany(one => Describe(one, Bound(one)));
        var endpoint = _declaration.Endpoint with { Parameters = [.. described] };
        var headers = endpoint.Parameters.Where(one => one.Part == RequestPart.Header);
        var readsUser = Array.Exists(_parameters, one => one.Type == typeof(ClaimsPrincipal));
        var declaration = _declaration with
        {
            Endpoint = endpoint,
            TriggerEntity = entity,
            CanDeferCall = true,
            Json = static () => WebJson.Options,
            PayloadName = payloads.FirstOrDefault()?.Declaration.Name,
            Partition = _declaration.Partition is { } key
                ? key with
                {
                    Key = WithRequestName(key.Key),
                }
                : null,
        };
        return declaration.Bind(
            handler.InvokeAsync,
            Array.Exists(all, ReadsQuery),
            new RequestNeeds([.. headers.Select(header => header.Name)], readsUser)
        ) with
        {
            IgnoresPayload = Array.TrueForAll(_parameters, one => IsOutsideBody(one, Bound(one))),
        };
    }

    private FunctionParameter Adapt(FunctionParameter parameter) =>
        _declaration.Signature is { } rules
        && !InjectedArgument.IsMarked(parameter.Declaration)
        && ParameterSource.Of(parameter.Declaration)?.Kind is null or ParameterSource.Body
            ? rules.Adapt(parameter, _declaration.Manifest)
            : parameter;

    /// <summary>Sets the place of a key whose parameter has another name in the request.</summary>
    private PartitionByAttribute WithRequestName(PartitionByAttribute key)
    {
        bool IsKey(string? name) => key.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
        return
            key is { Header: null, Claim: null, Query: null, Member: null }
            && !_declaration.Manifest.Http.Any(http =>
                http.Route is { } route && NamesOf(route).Exists(IsKey)
            )
            && Array.Find(_parameters, one => IsKey(one.Declaration.Name)) is { } parameter
            && ParameterSource.Of(parameter.Declaration) is { Name: { } other, Kind: var kind }
            && !IsKey(other)
            ? new(key.Name)
            {
                Header = kind == "Header" ? other : null,
                Query = kind == "Query" ? other : null,
                KeyType = key.KeyType,
            }
            : key;
    }

    private static List<string> NamesOf(string route)
    {
        RouteSyntax.Read(route, out var names);
        return names;
    }

    private ParameterFacts FactsOf(FunctionParameter parameter, IServiceProviderIsService? known)
    {
        var (type, name) = (parameter.Type, parameter.Declaration.Name);
        var source = ParameterSource.Of(parameter.Declaration);
        var isPlain = PayloadTypes.IsPlain(type) || PayloadTypes.IsStream(type);
        var text = name is null ? TextForm.None : QueryArgument.FormOf(parameter);

        return new(source?.Name ?? name, type.FullName, source?.Kind)
        {
            IsOptional = parameter.IsOptional,
            IsContext = ContextArgument.TryBind(parameter) is not null,
            IsInjected = InjectedArgument.IsMarked(parameter.Declaration),
            IsService = source?.Kind != "Body" && InjectedArgument.IsService(type, known),
            IsAbstract = type.IsAbstract,
            IsEntity = QueryParsers.Implements(type, typeof(IEntity<>)),
            IsInSomeKeys = name is not null && _declaration.Placeholders.Contains(name),
            IsInAllKeys = name is not null && _declaration.Placeholders.AllContain(name),
            CanBeKeyPart =
                QueryParsers.Implements(parameter.ValueType, typeof(ISpanParsable<>))
                || TypedId.Of(type) is not null,
            Text = text,
            Payload = isPlain ? PayloadForm.Plain : PayloadForm.Json,
        };
    }

    private ParameterBinder BinderOf(
        FunctionParameter parameter,
        BoundParameter bound,
        IServiceProviderIsService? known
    ) =>
        bound.Source switch
        {
            ArgumentSource.Context => ContextArgument.TryBind(parameter)!,
            ArgumentSource.Service => InjectedArgument.Bind(parameter, known),
            ArgumentSource.Request => BindRequest(parameter, bound.Facts),
            ArgumentSource.KeyPart => KeyPartArgument.Bind(parameter),
            ArgumentSource.Entity => static context => context.TriggerEntity,
            ArgumentSource.Payload => PayloadArgument.Bind(parameter),
            _ => QueryArgument.Bind(
                parameter,
                RequestPart.Query,
                bound.Facts.ValueName!,
                bound.IsPayload ? PayloadArgument.Bind(parameter) : null
            ),
        };

    private ParameterBinder BindRequest(FunctionParameter parameter, ParameterFacts facts)
    {
        if (facts.Text == TextForm.None)
        {
            return (ParameterBinder)QueryParsers.Call(BindForm<object>, parameter.Type, facts);
        }

        var read = QueryArgument.Bind(parameter, PartOf(facts), facts.ValueName!);
        return BindingRules.IsKeyPart(facts) && KeyPartArgument.Bind(parameter) is var ofKey
            ? context => context.Trigger.IsKeyTrigger() ? ofKey(context) : read(context)
            : read;
    }

    private static ParameterBinder BindForm<T>(ParameterFacts facts) =>
        context => context.GetFormArgument<T>(facts.ValueName!, facts.IsOptional);

    private RequestPart PartOf(ParameterFacts facts) =>
        _rules.PartOf(facts) is { } part ? Enum.Parse<RequestPart>(part) : RequestPart.Query;

    private TriggerEntity? EntityOf(FunctionParameter[] entities)
    {
        var entity = entities is [var first, ..] ? TriggerEntity.Describe(first) : null;
        var reason =
            entity?.Validate(_declaration.Manifest)
            ?? (entities.Length > 1 ? TriggerEntity.Several : null);
        return reason is null
            ? entity ?? _declaration.TriggerEntity
            : throw new SignatureException(reason);
    }

    private IEnumerable<EndpointParameter> Describe(
        FunctionParameter parameter,
        BoundParameter bound
    )
    {
        var (facts, source) = bound;
        if (source == ArgumentSource.Payload || (bound.IsPayload && facts.IsList))
        {
            yield return EndpointParameter.OfBody(parameter.Type, facts.IsOptional);
        }

        if (
            source
            is ArgumentSource.Request
                or ArgumentSource.Query
                or ArgumentSource.QueryOrPayload
        )
        {
            yield return new(PartOf(facts), facts.ValueName!, parameter.Type, facts.IsOptional);
        }
    }

    // On the path /{app}/{function}, the query string supplies the route values.
    private bool ReadsQuery(BoundParameter bound) =>
        bound.Source is ArgumentSource.Query or ArgumentSource.Request
        && PartOf(bound.Facts) switch
        {
            RequestPart.Route => _declaration.Manifest.Http.Any(http => http.Route is null),
            var part => part == RequestPart.Query,
        };

    /// <summary>Returns whether a parameter gives no access to the request's body.</summary>
    private bool IsOutsideBody(FunctionParameter parameter, BoundParameter bound) =>
        bound.Source switch
        {
            ArgumentSource.Context => parameter.Type == typeof(CancellationToken)
                || parameter.Type == typeof(ClaimsPrincipal),
            ArgumentSource.Request => !_rules.IsForm(bound.Facts),
            ArgumentSource.Query => !bound.Facts.IsList,
            ArgumentSource.Service or ArgumentSource.KeyPart => bound.Facts.From != "Body",
            _ => false,
        };
}
