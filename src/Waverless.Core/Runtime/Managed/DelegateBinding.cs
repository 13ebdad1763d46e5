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

        _parameters = FunctionParameter.Of(function);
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
        var binders = new ParameterBinder?[_parameters.Length];
        var request = new RequestArguments(_declaration);
        for (var i = 0; i < _parameters.Length; i++)
        {
            binders[i] =
                request.TryBind(_parameters[i])
                ?? ContextArgument.TryBind(_parameters[i])
                ?? KeyPartArgument.TryBind(_parameters[i], _declaration.Placeholders)
                ?? InjectedArgument.TryBind(_parameters[i], known);
        }

        var inputs = _parameters.Where((_, i) => binders[i] is null).ToList();
        var isHttp = _declaration.Manifest.Http.Length > 0;
        var readsQuery =
            isHttp
            && (inputs.Count > 1 || request.HasRoutes)
            && inputs.Exists(RequestArguments.IsNamed);
        var payloads = inputs.FindAll(input => !readsQuery || !RequestArguments.IsNamed(input));
        if (payloads.Count > 1)
        {
            throw new SignatureException(
                $"The parameters {string.Join(" and ", payloads)} could each be the payload; "
                    + "expected at most one. If the others are services, register their types, "
                    + "or mark the parameters [Inject] or [FromKeyedServices]."
            );
        }

        var handler = new DelegateHandler(
            _function,
            [
                .. _parameters.Select(
                    (parameter, i) =>
                        ParameterRules.Apply(
                            parameter,
                            binders[i] ?? BindInput(parameter, payloads)
                        )
                ),
            ],
            payloads.Count == 0 ? -1 : Array.IndexOf(_parameters, payloads[0]),
            payloads,
            _response
        );
        return _declaration.Bind(
            handler.InvokeAsync,
            readsQuery || request.ReadsQuery,
            request.Needs
        ) with
        {
            IgnoresPayload =
                payloads.Count == 0
                && Array.TrueForAll(_parameters, parameter => IsOutsideBody(parameter, known)),
        };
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
    private ParameterBinder BindInput(FunctionParameter parameter, List<FunctionParameter> payloads)
    {
        var payload = payloads.Contains(parameter)
            ? PayloadArgument.Bind(parameter, _declaration.Manifest)
            : null;
        return _declaration.Manifest.Http.Length > 0 && RequestArguments.IsNamed(parameter)
            ? QueryArgument.Bind(parameter, RequestPart.Query, parameter.Declaration.Name!, payload)
            : payload!;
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
