using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Functions;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Scripts.Grants;

/// <summary>Decides for each parameter of a grant whether the host or the script supplies it.</summary>
[RequiresUnreferencedCode(ReflectionWarning)]
[RequiresDynamicCode(ReflectionWarning)]
internal sealed class GrantBinder(IServiceProvider services, IServiceCollection registered)
{
    public const string ReflectionWarning = "Grants bind their delegates and JSON by reflection.";

    private const string ServiceHint = "If it is a service, register its type.";

    private readonly string[] _serviceSuffixes =
    [
        "Service",
        "Context",
        "Accessor",
        "Provider",
        "Repository",
    ];
    private readonly IServiceProviderIsService? _known = KnownServices.Of(services);
    private readonly ShapeReader _shapes = new(new GrantJson(services));

    /// <exception cref="InvalidOperationException">A signature is not supported.</exception>
    public List<BoundGrant> BindAll()
    {
        var grants = new List<BoundGrant>();
        foreach (var grant in services.GetServices<GrantRegistration>())
        {
            try
            {
                grants.Add(Bind(grant));
            }
            catch (Exception defect)
                when (defect
                        is SignatureException
                            or InvalidOperationException
                            or NotSupportedException
                            or ArgumentException
                )
            {
                throw new InvalidOperationException(
                    $"The grant '{grant.Name}' cannot be bound. {defect.Message}",
                    defect
                );
            }
        }

        return grants;
    }

    private BoundGrant Bind(GrantRegistration grant)
    {
        var (method, invoke) = (
            grant.Function.Method,
            grant.Function.GetType().GetMethod("Invoke")!
        );
        if (!grant.Function.HasSingleTarget)
        {
            throw new SignatureException("The delegate has several targets; expected one.");
        }

        if (
            method.ReturnType == typeof(void)
            && method.IsDefined(typeof(AsyncStateMachineAttribute))
        )
        {
            throw new SignatureException("The method is 'async void'. Return a Task.");
        }

        var all = FunctionParameter.Of(grant.Function);
        var parameters = new List<GrantParameter>();
        var injected = new List<(int Position, Func<FunctionContext, ScriptCaller, object?>)>();
        foreach (var (position, parameter) in all.Index())
        {
            var type = parameter.Type;
            parameter.Refuse(
                type.IsByRef || type.IsByRefLike || type.IsPointer
                    ? "is a reference, span or pointer; expected a value"
                    : null
            );
            if (FindInjection(parameter) is { } get)
            {
                injected.Add((position, get));
            }
            else
            {
                parameters.Add(BindArgument(position, parameter, invoke.GetParameters()[position]));
            }
        }

        var result = ResultOf(method.ReturnType, out var unwrap);
        var nullability = method.DeclaringType is null
            ? null
            : new NullabilityInfoContext().Create(method.ReturnParameter);
        return new()
        {
            Registration = grant,
            Parameters = parameters,
            Injected = injected,
            IsScoped = injected.Exists(one => !IsThreadSafe(all[one.Position].Type)),
            TakesContext = Array.Exists(all, one => one.Type == typeof(FunctionContext)),
            Invoker = MethodInvoker.Create(invoke),
            Unwrap = unwrap,
            Result =
                result == typeof(void)
                    ? null
                    : (
                        _shapes.Json.Output.GetTypeInfo(result),
                        _shapes.Read(
                            result,
                            result == method.ReturnType
                                ? nullability
                                : nullability?.GenericTypeArguments[0]
                        )
                    ),
        };
    }

    private Func<FunctionContext, ScriptCaller, object?>? FindInjection(FunctionParameter parameter)
    {
        var declaration = parameter.Declaration;
        if (declaration.IsDefined(typeof(FromScriptAttribute)))
        {
            return null;
        }

        if (parameter.Type == typeof(ScriptCaller))
        {
            return static (_, caller) => caller;
        }

        var isService =
            InjectedArgument.IsMarked(declaration)
            || declaration.CustomAttributes.Any(one =>
                one.AttributeType.Name == "FromServicesAttribute"
            )
            || InjectedArgument.IsService(parameter.Type, _known);
        var binder =
            ContextArgument.TryBind(parameter)
            ?? (isService ? InjectedArgument.Bind(parameter, _known) : null);
        return binder is null ? null : (context, _) => binder(context);
    }

    private GrantParameter BindArgument(
        int position,
        FunctionParameter parameter,
        ParameterInfo ofDelegate
    )
    {
        var declaration = parameter.Declaration;
        JsonShape shape;
        try
        {
            shape = _shapes.Read(parameter.Type, new NullabilityInfoContext().Create(declaration));
        }
        catch (Exception defect) when (defect is SignatureException or InvalidOperationException)
        {
            throw new SignatureException(
                $"The parameter {parameter} is not supported. {ServiceHint} {defect.Message}"
            );
        }

        foreach (var part in JsonShape.TypesIn([shape], isInput: true).OfType<ObjectType>())
        {
            var name = TypeText.Of(part.Type);
            parameter.Refuse(
                part.Type == typeof(ScriptCaller) ? "would let the script supply a ScriptCaller"
                : !part.CanBeRead
                    ? $"cannot come from a script, because JSON cannot create {name}. {ServiceHint[..^1]}"
                : !declaration.IsDefined(typeof(FromScriptAttribute))
                && MayBeService(
                    part.Type,
                    isParameter: part.Type == parameter.Type
                        || parameter.Type == typeof(IEnumerable<>).MakeGenericType(part.Type)
                )
                    ? $"is ambiguous, because {name} could be a service. {ServiceHint} If the script "
                        + "supplies the value, mark the parameter [FromScript]"
                : null
            );
        }

        return new(
            position,
            declaration.Name ?? $"arg{position}",
            _shapes.Json.Input.GetTypeInfo(parameter.Type),
            shape
        )
        {
            IsOptional = parameter.IsOptional,
            IsRest = IsRest(declaration) || IsRest(ofDelegate),
            IsSensitive = declaration.IsDefined(typeof(SensitiveAttribute)),
            Default = parameter is { ValueType.IsEnum: true, Default: { } number }
                ? Enum.ToObject(parameter.ValueType, number)
                : parameter.Default,
            Rules = [.. declaration.GetCustomAttributes<ValidationAttribute>()],
        };
    }

    private static bool IsRest(ParameterInfo parameter) =>
        parameter.IsDefined(typeof(ParamArrayAttribute))
        || parameter.IsDefined(typeof(ParamCollectionAttribute));

    // A forgotten registration must not let a script choose the state of a service.
    private bool MayBeService(Type type, bool isParameter)
    {
        if (type.IsValueType)
        {
            return false;
        }

        var options = typeof(IConfigureOptions<>).MakeGenericType(type);
        if (
            _known is null
            || registered.Any(one =>
                one.ServiceType == type
                || one.ServiceType == options
                || one.ImplementationType == type
                || one.ImplementationInstance?.GetType() == type
            )
        )
        {
            return true;
        }

        var isRecord =
            type.GetMethod(
                "<Clone>$",
                BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly
            )
            is not null;
        return isParameter
            && (
                Array.Exists(
                    _serviceSuffixes,
                    suffix => type.Name.EndsWith(suffix, StringComparison.Ordinal)
                )
                || (
                    !isRecord
                    && type.GetMethods()
                        .Any(method =>
                            method
                                is {
                                    IsStatic: false,
                                    IsSpecialName: false,
                                    Name: not (
                                        "Equals"
                                        or "GetHashCode"
                                        or "GetType"
                                        or "ToString"
                                        or "Validate"
                                        or "Deconstruct"
                                        or "CompareTo"
                                    )
                                }
                        )
                )
            );
    }

    private bool IsThreadSafe(Type type)
    {
        var open = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        return type == typeof(ScriptCaller)
            || type == typeof(CancellationToken)
            || registered
                .Where(one => one.ServiceType == type || one.ServiceType == open)
                .Select(one => one.Lifetime)
                .Distinct()
                .ToList()
                is [ServiceLifetime.Singleton];
    }

    private static Type ResultOf(Type type, out Func<object?, ValueTask<object?>> unwrap)
    {
        var open = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        if (open == typeof(Task<>) || open == typeof(ValueTask<>))
        {
            unwrap = AwaitResult(type, isValueTask: open == typeof(ValueTask<>));
            return type.GenericTypeArguments[0];
        }

        var isTask = type == typeof(Task) || type == typeof(ValueTask);
        unwrap = isTask ? AwaitAsync : ValueTask.FromResult;
        return isTask ? typeof(void) : type;
    }

    // Uses no generic method, because a native host has no code for one with a value type.
    private static Func<object?, ValueTask<object?>> AwaitResult(Type type, bool isValueTask)
    {
        static MethodInfo Close(Type closed, MethodInfo? open) =>
            (MethodInfo)closed.GetMemberWithSameMetadataDefinitionAs(open!);

        var asTask = isValueTask ? Close(type, typeof(ValueTask<>).GetMethod("AsTask")) : null;
        var getResult = Close(
            asTask?.ReturnType ?? type,
            typeof(Task<>).GetProperty("Result")!.GetMethod
        );
        return async returned =>
        {
            var task = (Task)(asTask?.Invoke(returned, null) ?? returned!);
            await task;
            return getResult.Invoke(task, null);
        };
    }

    private static async ValueTask<object?> AwaitAsync(object? task)
    {
        await (task is ValueTask value ? value : new((Task)task!));
        return null;
    }
}
