using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Reads the System.Text.Json attributes on a member of an entity.</summary>
internal static class MemberAttributes
{
    /// <summary>Returns the name in JSON, before the naming policy is applied.</summary>
    public static string NameOf(ISymbol member) =>
        ArgumentOf(member, "JsonPropertyName") as string ?? member.Name;

    /// <summary>Returns the name of the <c>JsonIgnoreCondition</c> of a member.</summary>
    public static string IgnoreConditionOf(ISymbol member) =>
        member.Json("JsonIgnore") switch
        {
            null => "Never",
            { NamedArguments: [var condition] } => condition
                .Value.ToCSharpString()
                .Split('.')
                .Last(),
            _ => "Always",
        };

    /// <summary>Returns a lambda that applies the attributes to a <c>JsonPropertyInfo</c>.</summary>
    /// <param name="member">The property or field.</param>
    /// <param name="converterOf">Returns code that creates the converter of a symbol, or null.</param>
    public static string Configure(ISymbol member, Func<ISymbol, ITypeSymbol, string?> converterOf)
    {
        var type = EntityMembers.TypeOf(member);
        var value = SimpleTypes.WithoutNull(type);
        var method = SymbolEqualityComparer.Default.Equals(value, type)
            ? "Converter"
            : "NullableConverter";

        // A computed ratio can be NaN. 5 is AllowReadingFromString | AllowNamedFloatingPointLiterals.
        var numbers =
            ArgumentOf(member, "JsonNumberHandling")
            ?? (
                value.SpecialType is SpecialType.System_Double or SpecialType.System_Single
                && member is IFieldSymbol or IPropertySymbol { SetMethod: null }
                && converterOf(member, value) is null
                    ? 5
                    : null
            );
        string?[] settings =
        [
            ArgumentOf(member, "JsonPropertyName") is string name
                ? $"Name = {Names.Literal(name)}"
                : null,
            ArgumentOf(member, "JsonPropertyOrder") is int order
                ? FormattableString.Invariant($"Order = {order}")
                : null,
            numbers is int handling
                ? $"NumberHandling = (global::System.Text.Json.Serialization.JsonNumberHandling){handling}"
                : null,
            member.Json("JsonRequired") is null ? null : "IsRequired = true",
            converterOf(member, value) is { } converter
                ? $"CustomConverter = {SimpleTypes.Contract}.{method}<{Names.Of(value)}>("
                    + $"{converter}, json.Options)"
                : null,
            IgnoreConditionOf(member) switch
            {
                "WhenWritingNull" => "ShouldSerialize = static (_, value) => value is not null",
                "WhenWritingDefault" => "ShouldSerialize = static (_, value) => "
                    + $"!object.Equals(value, default({Names.Of(type)}))",
                "WhenWriting" => "ShouldSerialize = static (_, _) => false",
                "WhenReading" => "Set = null",
                _ => null,
            },
        ];
        var code = string.Concat(settings.OfType<string>().Select(one => $"json.{one}; "));
        return code.Length == 0 ? "null" : $"static json => {{ {code}}}";
    }

    private static object? ArgumentOf(ISymbol member, string attribute) =>
        member.Json(attribute)?.ConstructorArguments is [var first] ? first.Value : null;
}
