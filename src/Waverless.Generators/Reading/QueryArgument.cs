using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;
using Waverless.Runtime.Managed;

namespace Waverless.Generators.Reading;

/// <summary>Creates arguments that are parsed from named values of a request.</summary>
internal static class QueryArgument
{
    private const string Part = "global::Waverless.Runtime.RequestPart";
    private const string Strings = "global::Microsoft.Extensions.Primitives.StringValues";

    public static TextForm FormOf(Parameter parameter) =>
        IsStrings(parameter) ? TextForm.StringValues
        : IsArray(parameter) ? TextForm.Array
        : QueryParsers.IsSimple(TypeOf(parameter)) ? TextForm.Simple
        : QueryParsers.Of(TypeOf(parameter)) is null ? TextForm.None
        : TextForm.TryParse;

    /// <summary>Returns whether a parameter receives several parsed values.</summary>
    private static bool IsArray(Parameter parameter) =>
        IsStrings(parameter)
        || (
            parameter.Type is IArrayTypeSymbol { IsSZArray: true, ElementType: var element }
            && element.SpecialType != SpecialType.System_Byte
            && QueryParsers.Of(element) is not null
        );

    /// <summary>Returns whether a parameter has the type <c>StringValues</c>.</summary>
    private static bool IsStrings(Parameter parameter) => Names.Of(TypeOf(parameter)) == Strings;

    /// <summary>Reads the argument from a part of the request.</summary>
    public static Argument Read(Parameter parameter, string part, string name)
    {
        var value =
            IsArray(parameter) ? All(parameter, part, name)
            : ParameterShape.IsOptional(parameter)
                ? OrElse(parameter, part, name, ParameterShape.DefaultValueOf(parameter))
            : $"{Names.Binding}.GetArgument{Call(TypeOf(parameter), part, name)})";
        return new Argument(Names.Of(parameter.Type), value);
    }

    /// <summary>
    /// Returns an argument that is read from the query string or from the payload, depending on the request.
    /// </summary>
    public static Argument OrPayload(Parameter parameter, Argument payload)
    {
        var queried = Read(parameter, "Query", parameter.Name).Value;
        if (IsArray(parameter))
        {
            var isQueried = $"{Names.Binding}.IsQueryArray(context)";
            return payload with { Value = $"{isQueried} ? {queried} : {payload.Value}" };
        }

        var missing = ParameterShape.IsOptional(parameter)
            ? ParameterShape.DefaultValueOf(parameter)
            : queried;
        var isPayload =
            $"{Names.Binding}.IsPayloadArgument<{Names.Of(TypeOf(parameter))}>(context)";
        return payload with
        {
            Value = OrElse(
                parameter,
                "Query",
                parameter.Name,
                $"!{isPayload} ? {missing} : {payload.Value}"
            ),
        };
    }

    private static string All(Parameter parameter, string part, string name) =>
        parameter.Type is IArrayTypeSymbol array
            ? $"{Names.Binding}.GetArguments{Call(array.ElementType, part, name)})"
            : $"{Names.Binding}.GetStrings(context, {Part}.{part}, {Names.Literal(name)}, "
                + $"{RequestArgument.IsOptional(parameter)}) ?? {ParameterShape.DefaultValueOf(parameter)}";

    private static string OrElse(Parameter parameter, string part, string name, string other) =>
        $"{Names.Binding}.TryGetArgument{Call(TypeOf(parameter), part, name)}, "
        + $"out var value_{parameter.Name}) ? value_{parameter.Name} : {other}";

    private static string Call(ITypeSymbol type, string part, string name) =>
        $"<{Names.Of(type)}>(context, {Part}.{part}, {Names.Literal(name)}, {QueryParsers.Of(type)}";

    private static ITypeSymbol TypeOf(Parameter parameter) =>
        ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
}
