using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Functions;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Creates the conversion from a delegate's return type to an invocation result. Called once per
/// function.
/// </summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal static class ResponseBinding
{
    private const string HostResult = "Microsoft.AspNetCore.Http.IResult";

    private static readonly Type[] _streams =
    [
        typeof(Stream),
        typeof(PipeReader),
        typeof(Payload),
        typeof(IAsyncEnumerable<>),
        typeof(Task),
        typeof(ValueTask),
        typeof(ValueTask<>),
    ];

    /// <summary>Returns a delegate that converts return values of a type to invocation results.</summary>
    /// <exception cref="SignatureException">The return type is not supported.</exception>
    public static ResponseBinder For(Type returned)
    {
        if (returned == typeof(void))
        {
            return static (_, _) => new ValueTask<InvocationResult>(FunctionResults.Empty);
        }

        if (returned == typeof(Task))
        {
            return static (_, task) => FunctionResults.OfTaskAsync((Task?)task);
        }

        if (returned == typeof(ValueTask))
        {
            return static (_, task) => FunctionResults.OfTaskAsync((ValueTask)task!);
        }

        var definition = returned.IsGenericType ? returned.GetGenericTypeDefinition() : null;
        var shape =
            definition == typeof(Task<>) ? nameof(Task)
            : definition == typeof(ValueTask<>) ? nameof(ValueTask)
            : nameof(Value);
        var type = shape == nameof(Value) ? returned : returned.GetGenericArguments()[0];
        if (type.GetInterfaces().Prepend(type).Any(one => one.FullName == HostResult))
        {
            return Call<ResponseBinder>(nameof(Result), type);
        }

        Check(type);
        return Call<ResponseBinder>(shape, type, Call<object>(nameof(Writer), type));
    }

    private static ResponseBinder Value<T>(ResponseWriter<T> write) =>
        (context, value) => new ValueTask<InvocationResult>(write(context, (T)value!));

    private static ResponseBinder Task<T>(ResponseWriter<T> write) =>
        (context, task) => FunctionResults.OfTaskAsync(context, (Task<T>?)task, write);

    private static ResponseBinder ValueTask<T>(ResponseWriter<T> write) =>
        (context, task) => FunctionResults.OfTaskAsync(context, (ValueTask<T>)task!, write);

    private static ResponseBinder Result<T>() =>
        async (context, returned) =>
        {
            var result = returned switch
            {
                Task<T> task => await task,
                ValueTask<T> task => await task,
                _ => (T?)returned,
            };
            return await context.AnswerResultAsync(
                result
                    ?? throw new InvalidOperationException(
                        "The function returned null; expected an IResult."
                    )
            );
        };

    private static InvocationResult Write(FunctionContext context, FunctionResponse? response) =>
        response is null
            ? FunctionResults.Empty
            : response.ToResult(
                context,
                type => WebPayload.TypeOf(context, JsonSerializerOptions.Web.GetTypeInfo(type))
            );

    private static ResponseWriter<T> Writer<T>()
    {
        object? plain =
            typeof(T) == typeof(string)
                ? (ResponseWriter<string?>)FunctionContextAnswerExtensions.AnswerText
            : typeof(T) == typeof(byte[])
                ? (ResponseWriter<byte[]?>)FunctionContextAnswerExtensions.AnswerBytes
            : typeof(T) == typeof(ReadOnlyMemory<byte>)
                ? (ResponseWriter<ReadOnlyMemory<byte>>)FunctionContextAnswerExtensions.AnswerBytes
            : typeof(T) == typeof(InvocationResult)
                ? (ResponseWriter<InvocationResult>)FunctionContextAnswerExtensions.Answer
            : typeof(T) == typeof(FunctionResponse) ? (ResponseWriter<FunctionResponse?>)Write
            : null;
        return (ResponseWriter<T>?)plain
            ?? FunctionResults.OfJson((JsonTypeInfo<T>)TypeOf(typeof(T)));
    }

    private static JsonTypeInfo TypeOf(Type type)
    {
        try
        {
            return JsonSerializerOptions.Web.GetTypeInfo(type);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            throw new SignatureException(
                $"The return type {TypeText.Of(type)} cannot be serialized as JSON: {e.Message}"
            );
        }
    }

    private static void Check(Type type)
    {
        var plain = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        if (
            type.IsByRef
            || type.IsByRefLike
            || type.IsPointer
            || typeof(Delegate).IsAssignableFrom(type)
            || Array.Exists(_streams, stream => stream == plain || stream.IsAssignableFrom(plain))
        )
        {
            throw new SignatureException(
                $"The function returns {TypeText.Of(type)}; expected nothing, string, byte[], "
                    + "ReadOnlyMemory<byte>, FunctionResponse, InvocationResult or a JSON-serializable type, "
                    + "or a Task or ValueTask of one of these."
            );
        }
    }

    private static TResult Call<TResult>(string method, Type type, params object?[] arguments) =>
        (TResult)
            typeof(ResponseBinding)
                .GetMethod(method, BindingFlags.Static | BindingFlags.NonPublic)!
                .MakeGenericMethod(type)
                .Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
}
