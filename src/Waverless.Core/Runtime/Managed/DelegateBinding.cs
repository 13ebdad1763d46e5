using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;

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

        _declared =
        [
            .. FunctionParameter.Of(function).Select(one => (one, ParameterGroup.Find(one))),
        ];
        _parameters = [.. _declared.SelectMany(one => one.Group?.Members ?? [one.Parameter])];
        foreach (var parameter in _parameters)
        {
            Check(parameter);
        }

        _response = ResponseBinding.For(function.Method.ReturnType);
    }

    /// <summary>Binds the parameters and returns the function.</summary>
    /// <param name="known">
    /// Determines which types are registered services. Null if no type is a service.
    /// </param>
    /// <exception cref="SignatureException">
    /// Several parameters could be the payload, or a service is not registered.
    /// </exception>
    public ManagedFunction Bind(IServiceProviderIsService? known)
    {
        var request = new RequestArguments(_declaration);
        var binders = _parameters.ToDictionary(
            parameter => parameter,
            parameter =>
                request.TryBind(parameter)
                ?? ContextArgument.TryBind(parameter)
                ?? KeyPartArgument.TryBind(parameter, _declaration.Placeholders)
                ?? InjectedArgument.TryBind(parameter, known)
        );
        var entity = BindEntity(binders);
        var inputs = _parameters.Where(parameter => binders[parameter] is null).ToList();
        var payloads = FindPayloads(inputs, request);
        foreach (var input in inputs)
        {
            binders[input] = BindInput(input, payloads.Contains(input), request.Bound);
        }

        ParameterBinder Validated(FunctionParameter one) =>
            ParameterRules.Apply(one, binders[one]!);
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
        );
        var endpoint = _declaration.Endpoint with { Parameters = [.. request.Bound] };
        return (_declaration with { Endpoint = endpoint, TriggerEntity = entity }).Bind(
            handler.InvokeAsync,
            payloads.Count < inputs.Count || request.ReadsQuery,
            request.Needs
        ) with
        {
            IgnoresPayload =
                payloads.Count == 0
                && Array.TrueForAll(_parameters, parameter => IsOutsideBody(parameter, known)),
        };
    }

    /// <summary>Binds the parameter that takes the entity of a key event. Null if there is none.</summary>
    private TriggerEntity? BindEntity(Dictionary<FunctionParameter, ParameterBinder?> binders)
    {
        var found = default(TriggerEntity);
        foreach (var parameter in _declaration.Manifest.IsStartedByKeysOnly ? _parameters : [])
        {
            if (binders[parameter] is null && TriggerEntity.Find(parameter) is { } entity)
            {
                var why = found is null
                    ? entity.Validate(_declaration.Manifest)
                    : TriggerEntity.Several;
                found = why is null ? entity : throw new SignatureException(why);
                binders[parameter] = static context => context.TriggerEntity;
            }
        }

        return found ?? _declaration.TriggerEntity;
    }

    /// <summary>
    /// Returns the parameter that receives the payload, if any. The other inputs are read from the query
    /// string.
    /// </summary>
    private List<FunctionParameter> FindPayloads(
        List<FunctionParameter> inputs,
        RequestArguments request
    )
    {
        var payloads = inputs.ToList();
        var hasForm = request.Bound.Exists(bound => bound.Part == RequestPart.Form);
        if (!_declaration.Manifest.Http.IsEmpty)
        {
            var hasGroup = Array.Exists(_declared, one => one.Group is not null);
            if (inputs.Count > 1 || request.HasRoutes || hasGroup || hasForm)
            {
                payloads.RemoveAll(one =>
                    RequestArguments.IsNamed(one) && QueryArgument.IsSimple(one)
                );
            }

            payloads.RemoveAll(one => RequestArguments.IsList(one) && !one.Type.IsArray);
            if (payloads.Count > 1 || hasForm)
            {
                payloads.RemoveAll(RequestArguments.IsNamed);
            }

            if (payloads.Count > 1 || hasForm)
            {
                payloads.RemoveAll(RequestArguments.IsList);
            }
        }

        if (hasForm && payloads.Count > 0)
        {
            throw new SignatureException(
                $"The parameter {payloads[0]} would receive the body, but another parameter reads a form. "
                    + "Mark the parameter [FromForm], or register its type as a service."
            );
        }

        return payloads.Count <= 1
            ? payloads
            : throw new SignatureException(
                $"The parameters {string.Join(" and ", payloads)} could each be the payload; "
                    + "expected at most one. If the others are services, register their types, "
                    + "or mark the parameters [Inject] or [FromKeyedServices]."
            );
    }

    /// <summary>
    /// Returns whether a parameter that is not the payload gives no access to the request's body.
    /// </summary>
    private static bool IsOutsideBody(
        FunctionParameter parameter,
        IServiceProviderIsService? known
    ) =>
        parameter.Type == typeof(CancellationToken)
        || parameter.Type == typeof(ClaimsPrincipal)
        || ParameterSource.Of(parameter.Declaration) switch
        {
            { Part: RequestPart.Route or RequestPart.Query or RequestPart.Header } => true,
            null or { Kind: ParameterSource.Services } => QueryArgument.CanBind(parameter)
                || (
                    ContextArgument.TryBind(parameter) is null
                    && InjectedArgument.TryBind(parameter, known) is not null
                ),
            _ => false,
        };

    /// <summary>
    /// Binds a parameter to the payload, to the query string, or to whichever of the two the
    /// request contains.
    /// </summary>
    private ParameterBinder BindInput(
        FunctionParameter parameter,
        bool isPayload,
        List<EndpointParameter> bound
    )
    {
        var payload = isPayload ? PayloadArgument.Bind(parameter, _declaration.Manifest) : null;
        var isList = RequestArguments.IsList(parameter);
        var isQueried =
            !_declaration.Manifest.Http.IsEmpty && (isList || RequestArguments.IsNamed(parameter));
        var name = parameter.Declaration.Name!;
        if (!isQueried || (isList && isPayload))
        {
            bound.Add(EndpointParameter.OfBody(parameter.Type, parameter.IsOptional));
        }

        if (!isQueried)
        {
            return payload!;
        }

        bound.Add(
            new EndpointParameter(RequestPart.Query, name, parameter.Type, parameter.IsOptional)
        );
        return QueryArgument.Bind(parameter, RequestPart.Query, name, payload);
    }

    private void Check(FunctionParameter parameter)
    {
        if (parameter.Type.IsByRef)
        {
            throw new SignatureException(
                $"The parameter {parameter} is ref, out or in; expected a value."
            );
        }

        if (parameter.Type.IsByRefLike || parameter.Type.IsPointer)
        {
            throw new SignatureException(
                $"The parameter {parameter} has a type that functions cannot use; for bytes, "
                    + "expected byte[], ReadOnlyMemory<byte> or ReadOnlySequence<byte>."
            );
        }

        if (parameter.Type == typeof(Kv.KvKey) && _declaration.Manifest.Triggers.IsEmpty)
        {
            throw new SignatureException(
                $"The parameter {parameter} receives the key of a key event, but the function has no "
                    + "key trigger; expected OnSet, OnNew or OnDelete."
            );
        }
    }
}
