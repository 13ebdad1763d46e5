using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Primitives;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds parameters with simple types, such as <c>string</c>, <c>int</c>, <c>Guid</c> and enums, to
/// the query string, the route or the headers of an HTTP request.
/// </summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal static class QueryArgument
{
    /// <summary>Returns whether a parameter has a name, and a type that is parsed from a string.</summary>
    public static bool CanBind(FunctionParameter parameter) =>
        parameter.Declaration.Name is not null && QueryParsers.Of(parameter.Type) is not null;

    /// <summary>
    /// Returns whether a parameter has an enum or <c>IParsable</c> type. Other types that can be parsed
    /// remain the payload if no other parameter receives it.
    /// </summary>
    public static bool IsSimple(FunctionParameter parameter) =>
        CanBind(parameter)
        && (TypeOf(parameter).IsEnum || QueryParsers.IsParsable(TypeOf(parameter)));

    /// <summary>Returns whether a parameter has a name, and receives several parsed values.</summary>
    public static bool IsArray(FunctionParameter parameter) =>
        parameter.Declaration.Name is not null
        && ElementOf(parameter) is { } element
        && QueryParsers.Of(element) is not null;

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
        var type = ElementOf(parameter) ?? TypeOf(parameter);
        return (ParameterBinder)
            typeof(QueryArgument)
                .GetMethod(nameof(BindParsed), BindingFlags.Static | BindingFlags.NonPublic)!
                .MakeGenericMethod(type)
                .Invoke(null, [parameter, part, name, payload, QueryParsers.Of(type)])!;
    }

    private static ParameterBinder BindParsed<T>(
        FunctionParameter parameter,
        RequestPart part,
        string name,
        ParameterBinder? payload,
        QueryParser<T> parser
    )
    {
        var (isOptional, substitute) = (parameter.IsOptional, parameter.Default);
        if (TypeOf(parameter) == typeof(StringValues))
        {
            return context => context.GetStrings(part, name, isOptional) ?? substitute;
        }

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

    private static Type TypeOf(FunctionParameter parameter) =>
        Nullable.GetUnderlyingType(parameter.Type) ?? parameter.Type;

    private static Type? ElementOf(FunctionParameter parameter) =>
        TypeOf(parameter) == typeof(StringValues) ? typeof(string)
        : parameter.Type.IsSZArray && parameter.Type != typeof(byte[])
            ? parameter.Type.GetElementType()
        : null;
}
