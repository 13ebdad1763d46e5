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
    public static TextForm FormOf(FunctionParameter parameter) =>
        parameter.ValueType switch
        {
            var type when type == typeof(StringValues) => TextForm.StringValues,
            var type when type.IsEnum || QueryParsers.IsParsable(type) => TextForm.Simple,
            var type when QueryParsers.Of(ElementOf(parameter) ?? type) is null => TextForm.None,
            var type => type.IsArray ? TextForm.Array : TextForm.TryParse,
        };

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
        var type = ElementOf(parameter) ?? parameter.ValueType;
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
        if (parameter.ValueType == typeof(StringValues))
        {
            return context => context.GetStrings(part, name, isOptional) ?? substitute;
        }

        if (parameter.Type.IsArray)
        {
            return context =>
                payload is null || context.IsQueryArray()
                    ? RequestValue.ReadAll(context, part, name, parser)
                    : payload(context);
        }

        return context =>
            RequestValue.TryRead(context, part, name, parser, out var value) ? value
            : payload is not null && context.IsPayloadArgument<T>() ? payload(context)
            : isOptional ? substitute
            : throw RequestValue.Missing(context, part, name, typeof(T));
    }

    private static Type? ElementOf(FunctionParameter parameter) =>
        parameter.ValueType == typeof(StringValues) ? typeof(string)
        : parameter.Type.IsSZArray && parameter.Type != typeof(byte[])
            ? parameter.Type.GetElementType()
        : null;
}
