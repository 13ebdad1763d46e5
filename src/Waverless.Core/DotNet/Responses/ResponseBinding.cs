using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net.ServerSentEvents;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Serialization;
using static Waverless.Runtime.Managed.GenericTypes;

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

    private static readonly Type[] _unsupported =
    [
        typeof(PipeReader),
        typeof(Payload),
        typeof(Task),
        typeof(ValueTask),
        typeof(ValueTask<>),
    ];

    /// <summary>Returns a delegate that converts return values of a type to invocation results.</summary>
    /// <param name="returned">The return type.</param>
    /// <param name="own">Writes the awaited value in place of the usual writer. Null for none.</param>
    /// <exception cref="SignatureException">The return type is not supported.</exception>
    public static ResponseBinder For(Type returned, ResponseBinder? own = null)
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
        if ((own ?? FindAsyncWriter(type)) is { } write)
        {
            return Call<ResponseBinder>(nameof(Awaited), type, write);
        }

        Check(type);
        return Call<ResponseBinder>(shape, type, Call<object>(nameof(Writer), type));
    }

    /// <summary>Divides the conversion, so that filters can replace the awaited value.</summary>
    /// <inheritdoc cref="For" path="/param"/>
    public static ResponseSteps StepsFor(Type returned, ResponseBinder? own)
    {
        if (ValueOf(returned) is var value && value != returned)
        {
            return Call<ResponseSteps>(nameof(TaskSteps), value, For(value, own));
        }

        var whole = For(returned, own);
        return returned == typeof(Task) || returned == typeof(ValueTask)
            ? new(async (context, task) => await whole(context, task), For(typeof(void)))
            : new(static (_, plain) => new(plain), whole);
    }

    /// <summary>Returns the result type of a task, or else the type itself.</summary>
    public static Type ValueOf(Type returned) =>
        ArgumentOf(returned, typeof(Task<>))
        ?? ArgumentOf(returned, typeof(ValueTask<>))
        ?? returned;

    /// <summary>Returns the type of a value that is always written as JSON. Otherwise null.</summary>
    public static Type? JsonTypeOf(Type returned)
    {
        Type[] others =
        [
            typeof(void),
            typeof(Task),
            typeof(ValueTask),
            typeof(string),
            typeof(byte[]),
            typeof(ReadOnlyMemory<byte>),
            typeof(Stream),
            typeof(InvocationResult),
            typeof(FunctionResponse),
        ];
        var type = ValueOf(returned);
        return Array.Exists(others, type.IsAssignableTo) || IsHostResult(type) ? null : type;
    }

    private static ResponseSteps TaskSteps<T>(ResponseBinder write) =>
        new(
            static async (_, task) =>
                task is ValueTask<T> value
                    ? await value
                    : await ((Task<T>?)task ?? throw Null("a Task")),
            write
        );

    private static ResponseBinder Value<T>(ResponseWriter<T> write) =>
        (context, value) => new ValueTask<InvocationResult>(write(context, (T)value!));

    private static ResponseBinder Task<T>(ResponseWriter<T> write) =>
        (context, task) => FunctionResults.OfTaskAsync(context, (Task<T>?)task, write);

    private static ResponseBinder ValueTask<T>(ResponseWriter<T> write) =>
        (context, task) => FunctionResults.OfTaskAsync(context, (ValueTask<T>)task!, write);

    private static ResponseBinder Awaited<T>(ResponseBinder write) =>
        async (context, returned) =>
            await write(
                context,
                returned switch
                {
                    Task<T> task => await task,
                    ValueTask<T> task => await task,
                    _ => returned,
                }
            );

    /// <summary>
    /// Returns the writer of a type whose response is produced asynchronously. Otherwise null.
    /// </summary>
    private static ResponseBinder? FindAsyncWriter(Type type)
    {
        if (type == typeof(object))
        {
            // A lambda whose branches return different types has this return type.
            var write = Writer<object?>();
            return (context, value) =>
                value switch
                {
                    not null when IsHostResult(value.GetType()) => context.AnswerResultAsync(value),
                    FunctionResponse response => new(Write(context, response)),
                    string text when WebPayload.IsRequest(context) => new(context.AnswerText(text)),
                    _ => new(write(context, value)),
                };
        }

        if (IsHostResult(type))
        {
            return static (context, result) =>
                context.AnswerResultAsync(result ?? throw Null("an IResult"));
        }

        if (typeof(Stream).IsAssignableFrom(type))
        {
            return static (context, stream) => context.AnswerStreamAsync((Stream?)stream);
        }

        return ArgumentOf(type, typeof(IAsyncEnumerable<>)) is not { } item ? null
            : ArgumentOf(item, typeof(SseItem<>)) is { } data
                ? Call<ResponseBinder>(nameof(Events), data)
            : Call<ResponseBinder>(nameof(Items), item);
    }

    private static bool IsHostResult(Type type) =>
        type.FullName == HostResult || type.GetInterface(HostResult) is not null;

    private static ResponseBinder Items<T>()
    {
        var type = (JsonTypeInfo<T>)TypeOf(typeof(T));
        return (context, items) =>
            context.AnswerItemsAsync(
                (IAsyncEnumerable<T>?)items ?? throw Null("a sequence"),
                WebPayload.TypeOf(context, type)
            );
    }

    private static ResponseBinder Events<T>()
    {
        var type = typeof(T) == typeof(string) ? null : (JsonTypeInfo<T>)TypeOf(typeof(T));
        return (context, events) =>
            context.AnswerEventsAsync(
                (IAsyncEnumerable<SseItem<T>>?)events ?? throw Null("a sequence"),
                type is null ? null : WebPayload.TypeOf(context, type)
            );
    }

    private static InvalidOperationException Null(string expected) =>
        new($"The function returned null; expected {expected}.");

    private static InvocationResult Write(FunctionContext context, FunctionResponse? response) =>
        response is null
            ? FunctionResults.Empty
            : response.ToResult(
                context,
                type => WebPayload.TypeOf(context, WebJson.Options.GetTypeInfo(type))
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
            return WebJson.Options.GetTypeInfo(type);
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
            || Array.Exists(_unsupported, other => other == plain || other.IsAssignableFrom(plain))
        )
        {
            throw new SignatureException(
                $"The function returns {TypeText.Of(type)}; expected nothing, string, byte[], "
                    + "ReadOnlyMemory<byte>, Stream, IAsyncEnumerable<T>, FunctionResponse, "
                    + "InvocationResult or a JSON-serializable type, or a Task or ValueTask of one of these."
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
