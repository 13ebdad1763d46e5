using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Finds out how to create an entity from the values of its properties.</summary>
internal sealed class ShapeReader(INamedTypeSymbol type, List<IPropertySymbol> properties)
{
    private const string Hint = "; set Json to a JSON context that contains the type";

    /// <param name="why">
    /// Reason why the type needs a JSON context. Null if it needs none.
    /// </param>
    public EntityShape? Read(out string? why)
    {
        why = null;
        var constructor = type
            .InstanceConstructors.Where(one =>
                one.DeclaredAccessibility is Accessibility.Public or Accessibility.Internal
                && one.Parameters.All(parameter => PropertyOf(parameter) is not null)
            )
            .OrderByDescending(one => one.Parameters.Length)
            .FirstOrDefault();
        if (constructor is null)
        {
            why = "the type has no constructor whose parameters all match properties" + Hint;
            return null;
        }

        var arguments = constructor.Parameters.Select(one => PropertyOf(one)!).ToList();
        var others = properties
            .Where(one => one.SetMethod is not null && !arguments.Contains(one))
            .ToList();
        var values = new List<JsonValue>();
        foreach (var property in arguments.Concat(others))
        {
            var hasAttribute = property
                .GetAttributes()
                .Any(one =>
                    one.AttributeClass?.ContainingNamespace.ToDisplayString()
                    == "System.Text.Json.Serialization"
                );
            if (hasAttribute || SimpleTypes.Converters(property.Type) is not { } converters)
            {
                why =
                    (
                        hasAttribute
                            ? $"'{property.Name}' has a System.Text.Json attribute"
                            : $"'{property.Name}' has the type '{Names.Short(property.Type)}'"
                    ) + Hint;
                return null;
            }

            var parameter = constructor.Parameters.ElementAtOrDefault(values.Count);
            values.Add(
                new JsonValue(
                    property.Name,
                    Names.OfNullable(property.Type),
                    converters,
                    DefaultValueOf(property, parameter)
                )
            );
        }

        return new EntityShape(new EquatableArray<JsonValue>([.. values]), arguments.Count);
    }

    private IPropertySymbol? PropertyOf(IParameterSymbol parameter) =>
        properties.Find(property =>
            string.Equals(property.Name, parameter.Name, StringComparison.OrdinalIgnoreCase)
            && SymbolEqualityComparer.Default.Equals(property.Type, parameter.Type)
        );

    private static string DefaultValueOf(IPropertySymbol property, IParameterSymbol? parameter)
    {
        if (parameter is not { HasExplicitDefaultValue: true, ExplicitDefaultValue: { } value })
        {
            return "default!";
        }

        var literal = SymbolDisplay.FormatPrimitive(value, quoteStrings: true, false);
        return $"({Names.OfNullable(property.Type)})({literal}{SuffixOf(value)})";
    }

    private static string SuffixOf(object value) =>
        value switch
        {
            decimal => "m",
            float => "f",
            double => "d",
            _ => "",
        };
}
