using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>
/// Generates code that checks an argument against the validation attributes of its parameter.
/// </summary>
internal static class ParameterRules
{
    private const string Rule = "System.ComponentModel.DataAnnotations.ValidationAttribute";
    private const string Validation =
        "global::Waverless.Runtime.FunctionContextValidationExtensions";

    /// <summary>Statement that rejects the call if an argument was not valid.</summary>
    public const string Throw = $"{Validation}.ThrowIfInvalid(context);";

    /// <summary>
    /// Wraps an argument expression in code that validates the value. Returns the argument
    /// unchanged if the parameter has no validation attributes.
    /// </summary>
    public static Argument Apply(Parameter parameter, Argument argument)
    {
        var rules = parameter.Attributes.Where(IsRule).Select(Create).ToList();
        if (rules.Count == 0)
        {
            return argument;
        }

        var name = Names.Literal(parameter.Name);
        var all = string.Join(", ", rules);
        return argument with
        {
            Value =
                $"{Validation}.Validate<{argument.Type}>(context, {name}, {argument.Value}, {all})",
            IsValidated = true,
        };
    }

    /// <summary>Wraps the expression of a group in code that lets the group validate itself.</summary>
    public static string ApplyOwn(string type, string value) =>
        $"{Validation}.Validate<{type}>(context, \"\", {value})";

    private static bool IsRule(AttributeData attribute)
    {
        for (var type = attribute.AttributeClass; type is not null; type = type.BaseType)
        {
            if (type.ToDisplayString() == Rule)
            {
                return true;
            }
        }

        return false;
    }

    private static string Create(AttributeData attribute)
    {
        var arguments = string.Join(", ", attribute.ConstructorArguments.Select(Code));
        var named = string.Join(
            ", ",
            attribute.NamedArguments.Select(one => $"{one.Key} = {Code(one.Value)}")
        );
        var created = $"new {Names.Of(attribute.AttributeClass!)}({arguments})";
        return named.Length == 0 ? created : $"{created} {{ {named} }}";
    }

    private static string Code(TypedConstant constant)
    {
        var type = constant.Type is null ? "object" : Names.Of(constant.Type);
        return constant.IsNull ? $"({type}?)null"
            : constant.Kind == TypedConstantKind.Array
                ? $"new {type} {{ {string.Join(", ", constant.Values.Select(Code))} }}"
            : constant.Kind == TypedConstantKind.Type
                ? $"typeof({Names.Of((ITypeSymbol)constant.Value!)})"
            : constant.Kind == TypedConstantKind.Enum
                ? $"({type})({Convert.ToString(constant.Value, CultureInfo.InvariantCulture)})"
            : $"({type})({SymbolDisplay.FormatPrimitive(constant.Value!, true, false)})";
    }
}
