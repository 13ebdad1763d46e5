using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds parameters with simple types, such as <c>string</c>, <c>int</c>, <c>Guid</c> and enums, to
/// the query string, the route or the headers of an HTTP request.
/// </summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal static class QueryArgument
{
    /// <summary>Returns whether a parameter has a name, and an enum or parsable type.</summary>
    public static bool CanBind(FunctionParameter parameter) =>
        parameter.Declaration.Name is not null && IsSimple(TypeOf(parameter));

    /// <summary>Returns whether a parameter has a name, and is an array of simple values.</summary>
    public static bool IsArray(FunctionParameter parameter) =>
        parameter is { Declaration.Name: not null, Type.IsSZArray: true }
        && parameter.Type != typeof(byte[])
        && IsSimple(parameter.Type.GetElementType()!);

    /// <summary>Binds a parameter to a named value of the request.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="part">Part of the request that contains the value.</param>
    /// <param name="name">Name of the value.</param>
    /// <param name="payload">
    /// Reads the value from the payload if the request has no value with this name. Null if another
    /// parameter receives the payload, or if the function has several simple parameters.
    /// </param>
    public static ParameterBinder Bind(
        FunctionParameter parameter,
        RequestPart part,
        string name,
        ParameterBinder? payload = null
    )
    {
        var type = parameter.Type.GetElementType() ?? TypeOf(parameter);
        return (ParameterBinder)
            typeof(QueryArgument)
                .GetMethod(
                    type.IsEnum ? nameof(BindEnum) : nameof(BindParsable),
                    BindingFlags.Static | BindingFlags.NonPublic
                )!
                .MakeGenericMethod(type)
                .Invoke(null, [parameter, part, name, payload])!;
    }

    private static ParameterBinder BindParsable<T>(
        FunctionParameter parameter,
        RequestPart part,
        string name,
        ParameterBinder? payload
    )
        where T : IParsable<T> => Bind<T>(parameter, part, name, payload, QueryValue.TryParse);

    private static ParameterBinder BindEnum<T>(
        FunctionParameter parameter,
        RequestPart part,
        string name,
        ParameterBinder? payload
    )
        where T : struct, Enum => Bind<T>(parameter, part, name, payload, QueryValue.TryParseEnum);

    private static ParameterBinder Bind<T>(
        FunctionParameter parameter,
        RequestPart part,
        string name,
        ParameterBinder? payload,
        QueryParser<T> parser
    )
    {
        var (isOptional, substitute) = (parameter.IsOptional, parameter.Default);
        if (parameter.Type.IsArray)
        {
            return context =>
                payload is null || context.IsQueryArray(name, isOptional)
                    ? RequestValue.ReadAll(context, part, name, parser)
                    : payload(context);
        }

        return context =>
            RequestValue.TryRead(context, part, name, parser, out var value) ? value
            : payload is not null && context.IsPayloadArgument<T>() ? payload(context)
            : isOptional ? substitute
            : throw RequestValue.Missing(context, part, name, typeof(T));
    }

    private static bool IsSimple(Type type) => type.IsEnum || IsParsable(type);

    private static Type TypeOf(FunctionParameter parameter) =>
        Nullable.GetUnderlyingType(parameter.Type) ?? parameter.Type;

    private static bool IsParsable(Type type) =>
        type.GetInterfaces()
            .Any(implemented =>
                implemented.IsGenericType
                && implemented.GetGenericTypeDefinition() == typeof(IParsable<>)
                && implemented.GetGenericArguments()[0] == type
            );
}
