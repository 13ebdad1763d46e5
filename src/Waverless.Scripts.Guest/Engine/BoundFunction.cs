using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json;
using Waverless.Serialization;

namespace Waverless.Scripts.Engine;

/// <summary>Calls a method of the script. The compiler has checked the method's shape.</summary>
internal sealed class BoundFunction
{
    private readonly Type? _input;
    private readonly Type? _result;
    private readonly bool _isSubtype;
    private readonly bool _isOptional;
    private readonly bool _acceptsNull;
    private readonly object? _default;
    private readonly Func<object?, object?> _call;
    private readonly Func<object?, object?>? _getResult;

    public BoundFunction(MethodInfo method, bool isValidated)
    {
        if (
            method.GetParameters().SingleOrDefault(one => !IsProvided(one.ParameterType)) is
            { } input
        )
        {
            var nullability = new NullabilityInfoContext().Create(input).WriteState;
            _input = input.ParameterType;
            _isOptional = input.HasDefaultValue || nullability == NullabilityState.Nullable;
            _acceptsNull = _isOptional || nullability == NullabilityState.Unknown;
            _default = input.HasDefaultValue ? DefaultOf(input) : null;
            Validator = isValidated ? new(input) : null;
        }

        var returned = method.ReturnType;
        var definition = returned.IsGenericType ? returned.GetGenericTypeDefinition() : returned;
        var asTask =
            definition == typeof(ValueTask) || definition == typeof(ValueTask<>)
                ? returned.GetMethod(nameof(ValueTask.AsTask))
                : null;
        returned = asTask?.ReturnType ?? returned;
        IsAsync = returned.IsAssignableTo(typeof(Task));
        _call = Emit(returned, code => EmitCall(code, method, asTask));
        if (!IsAsync)
        {
            _result = returned == typeof(void) ? null : returned;
        }
        else if (returned.GetProperty(nameof(Task<>.Result)) is { } result)
        {
            _result = result.PropertyType;
            _getResult = Emit(
                _result,
                code =>
                {
                    code.Emit(OpCodes.Ldarg_0);
                    code.Emit(OpCodes.Castclass, returned);
                    code.Emit(OpCodes.Call, result.GetMethod!);
                }
            );
        }

        _isSubtype = _result is not null && ScriptJson.HasPolymorphicBase(_result);
    }

    /// <summary>Whether <see cref="Call"/> returns a task.</summary>
    public bool IsAsync { get; }

    /// <summary>Null if the input cannot have validation attributes.</summary>
    public InputValidator? Validator { get; }

    public IEnumerable<Type> JsonTypes => new[] { _input, _result }.OfType<Type>();

    /// <summary>
    /// Converts the payload to the argument. Returns the reason if it does not fit, or null.
    /// </summary>
    public string? ReadInput(ReadOnlySpan<byte> payload, InputTraits traits, out object? input)
    {
        input = _default;
        if (_input is null || (payload.IsEmpty && _isOptional))
        {
            return null;
        }

        if ((traits & InputTraits.IsBinary) != 0 || payload.IsEmpty)
        {
            input = payload.ToArray();
            return _input == typeof(byte[])
                ? null
                : Mismatch(
                    payload.IsEmpty
                        ? "it is empty."
                        : "it is not JSON. Only a byte[] accepts bytes."
                );
        }

        try
        {
            var ignores = (traits & InputTraits.IsRequest) != 0 ? Misfit.IgnoreAll : null;
            input = ScriptJson.CodecOf(_input).Read<object>(payload, ignores);
            return input is null && !_acceptsNull ? Mismatch("it is null.") : null;
        }
        catch (JsonException failure) when (failure.Message.Contains("ValueTuple`"))
        {
            return Mismatch(
                $"{failure.Message} A tuple has the members item1, item2 and so on. For names, use a record."
            );
        }
        catch (JsonException failure) when (failure is not MisfitException)
        {
            return Mismatch(failure.Message);
        }
        catch (NotSupportedException failure) when (failure.Message.Contains("type discriminator"))
        {
            return Mismatch(failure.Message);
        }
    }

    public object? Call(object? input) => _call(input);

    /// <summary>
    /// Returns the JSON of a returned value or a completed task. Empty if there is no result.
    /// </summary>
    public byte[] WriteResult(object? returned)
    {
        if (IsAsync)
        {
            var task =
                returned as Task
                ?? throw new InvalidOperationException(
                    "The function returned null instead of a task."
                );
#pragma warning disable VSTHRD002 // The task has completed.
            task.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
            returned = _getResult?.Invoke(task);
        }

        return _result is null ? [] : ScriptJson.Write(returned, _result, _isSubtype);
    }

    private static bool IsProvided(Type type) =>
        type == typeof(ScriptContext) || type == typeof(CancellationToken);

    private static object? DefaultOf(ParameterInfo parameter) =>
        parameter.DefaultValue is not { } value
            ? Array.CreateInstance(parameter.ParameterType, 1).GetValue(0)
        : Nullable.GetUnderlyingType(parameter.ParameterType) is { IsEnum: true } type
            ? Enum.ToObject(type, value)
        : value;

    private static Func<object?, object?> Emit(Type result, Action<ILGenerator> body)
    {
        var method = new DynamicMethod(
            "Call",
            typeof(object),
            [typeof(object)],
            typeof(BoundFunction),
            skipVisibility: true
        );
        var code = method.GetILGenerator();
        body(code);
        if (result == typeof(void))
        {
            code.Emit(OpCodes.Ldnull);
        }
        else if (result.IsValueType)
        {
            code.Emit(OpCodes.Box, result);
        }

        code.Emit(OpCodes.Ret);
        return method.CreateDelegate<Func<object?, object?>>();
    }

    private static void EmitCall(ILGenerator code, MethodInfo method, MethodInfo? asTask)
    {
        if (!method.IsStatic)
        {
            var type = method.DeclaringType!;
            var constructor =
                type.GetConstructors()
                    .Where(one =>
                        one.GetParameters().All(parameter => IsProvided(parameter.ParameterType))
                    )
                    .MaxBy(one => one.GetParameters().Length)
                ?? throw new MissingMethodException(type.Name, ConstructorInfo.ConstructorName);
            EmitArguments(code, constructor);
            code.Emit(OpCodes.Newobj, constructor);
        }

        EmitArguments(code, method);
        code.Emit(OpCodes.Call, method);
        if (asTask is not null)
        {
            var task = code.DeclareLocal(method.ReturnType);
            code.Emit(OpCodes.Stloc, task);
            code.Emit(OpCodes.Ldloca, task);
            code.Emit(OpCodes.Call, asTask);
        }
    }

    private static void EmitArguments(ILGenerator code, MethodBase method)
    {
        foreach (var type in method.GetParameters().Select(one => one.ParameterType))
        {
            if (type == typeof(ScriptContext))
            {
                code.Emit(OpCodes.Call, new Func<ScriptContext>(FunctionCall.GetContext).Method);
            }
            else if (type == typeof(CancellationToken))
            {
                code.Emit(OpCodes.Ldloc, code.DeclareLocal(type));
            }
            else
            {
                code.Emit(OpCodes.Ldarg_0);
                code.Emit(OpCodes.Unbox_Any, type);
            }
        }
    }

    private string Mismatch(string reason) => $"The payload cannot be read as {_input}: {reason}";
}
