using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Waverless.Runtime.Managed;

namespace Waverless.Generators.Reading;

/// <summary>Checks and describes the types of parameters.</summary>
internal static class ParameterShape
{
    /// <summary>
    /// Returns the reason why a parameter is not supported, as a phrase that completes "the
    /// parameter ...". Null if the parameter is valid.
    /// </summary>
    public static string? Validate(Parameter parameter) =>
        BindingRules.RefuseType(
            parameter.RefKind != RefKind.None,
            parameter.Type
                is { IsRefLikeType: true }
                    or { TypeKind: TypeKind.Pointer or TypeKind.FunctionPointer }
        );

    /// <summary>Returns whether the argument can be omitted.</summary>
    public static bool IsOptional(Parameter parameter) =>
        parameter.HasExplicitDefaultValue || AcceptsNull(parameter);

    /// <summary>Returns whether a parameter is nullable, or has <c>EmptyBodyBehavior.Allow</c>.</summary>
    public static bool AcceptsNull(Parameter parameter) =>
        AcceptsNull(parameter.Type)
        || parameter
            .Attributes.SelectMany(attribute => attribute.NamedArguments)
            .Any(argument => argument is { Key: "EmptyBodyBehavior", Value.Value: 1 });

    /// <summary>Returns whether the type accepts null, according to its annotation.</summary>
    public static bool AcceptsNull(ITypeSymbol type) =>
        type.NullableAnnotation == NullableAnnotation.Annotated || Underlying(type) is not null;

    /// <summary>
    /// Returns the underlying type of a nullable value type. Null for other types.
    /// </summary>
    public static ITypeSymbol? Underlying(ITypeSymbol type) =>
        type
            is INamedTypeSymbol
            {
                OriginalDefinition.SpecialType: SpecialType.System_Nullable_T
            } nullable
            ? nullable.TypeArguments[0]
            : null;

    /// <summary>Returns an expression for the value of an omitted argument.</summary>
    public static string DefaultValueOf(Parameter parameter) => ValueOf(parameter, parameter.Type);

    /// <summary>
    /// Returns the default value of a parameter as a constant, which a declaration requires.
    /// </summary>
    public static string ConstantOf(Parameter parameter) =>
        parameter.ExplicitDefaultValue is null
            ? "default"
            : ValueOf(parameter, Underlying(parameter.Type) ?? parameter.Type);

    private static string ValueOf(Parameter parameter, ITypeSymbol target)
    {
        var type = Names.Of(target);
        if (parameter is not { HasExplicitDefaultValue: true, ExplicitDefaultValue: { } value })
        {
            return $"default({type})";
        }

        var literal = value switch
        {
            double.NaN or float.NaN => "double.NaN",
            double.PositiveInfinity or float.PositiveInfinity => "double.PositiveInfinity",
            double.NegativeInfinity or float.NegativeInfinity => "double.NegativeInfinity",
            _ => SymbolDisplay.FormatPrimitive(
                value,
                quoteStrings: true,
                useHexadecimalNumbers: false
            ),
        };

        // The parentheses are necessary: otherwise, a cast of a negative number would be a
        // subtraction.
        return $"({type})({literal}{(value is decimal ? "m" : "")})";
    }
}
