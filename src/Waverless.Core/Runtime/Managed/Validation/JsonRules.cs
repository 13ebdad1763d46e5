using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Applies the validation attributes of a type to payloads that were read from JSON. The attributes
/// come from the JSON metadata, so that validation also works with Native AOT.
/// </summary>
internal sealed class JsonRules
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonRules> _known = [];

    private readonly List<(JsonPropertyInfo Property, ValidationAttribute[] Rules)> _members = [];

    private JsonRules(JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.Object)
        {
            foreach (var property in type.Properties.Where(property => property.Get is not null))
            {
                _members.Add((property, [.. RulesOf(property)]));
            }
        }

        HasRules = Contains(type, []);
    }

    /// <summary>Whether the type or a type that it contains has validation attributes.</summary>
    private bool HasRules { get; }

    /// <summary>Checks a payload.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is not valid, or an earlier check found an invalid parameter of the function.
    /// </exception>
    public static void Check(FunctionContext context, object? payload, JsonTypeInfo type)
    {
        if (payload is null || !Of(type).HasRules)
        {
            return;
        }

        Walk(context, "", payload, type);
        InputRules.ThrowIfInvalid(context);
    }

    private static JsonRules Of(JsonTypeInfo type) =>
        _known.GetValue(type, static type => new JsonRules(type));

    private static void Walk(FunctionContext context, string path, object value, JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.Enumerable && value is IEnumerable items)
        {
            if (ContentOf(type, type.ElementType) is { } element)
            {
                var index = 0;
                foreach (var item in items)
                {
                    Enter(context, $"{path}[{index++}]", item, element);
                }
            }

            return;
        }

        foreach (var (property, rules) in Of(type)._members)
        {
            var member = property.Get!(value);
            var name = path.Length == 0 ? property.Name : $"{path}.{property.Name}";
            InputRules.Check(context, value, name, member, rules);
            if (ContentOf(type, property.PropertyType) is { } content)
            {
                Enter(context, name, member, content);
            }
        }
    }

    private static void Enter(
        FunctionContext context,
        string path,
        object? value,
        JsonTypeInfo type
    )
    {
        if (value is not null && context.FieldErrors.Count < InputRules.FieldsMax)
        {
            Walk(context, path, value, type);
        }
    }

    private static bool Contains(JsonTypeInfo type, HashSet<Type> seen)
    {
        if (!seen.Add(type.Type))
        {
            return false;
        }

        return type.Kind == JsonTypeInfoKind.Enumerable
            ? ContentOf(type, type.ElementType) is { } element && Contains(element, seen)
            : type.Properties.Any(property =>
                RulesOf(property).Any()
                || (
                    ContentOf(type, property.PropertyType) is { } content && Contains(content, seen)
                )
            );
    }

    /// <summary>
    /// Returns the metadata of a contained type. Null if the type has no members of its own.
    /// </summary>
    private static JsonTypeInfo? ContentOf(JsonTypeInfo type, Type? content) =>
        content is not null
        && type.Options.TryGetTypeInfo(content, out var found)
        && found.Kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Enumerable
            ? found
            : null;

    /// <summary>
    /// Returns the validation attributes of a property and of the matching constructor parameter, if
    /// there is one.
    /// </summary>
    private static IEnumerable<ValidationAttribute> RulesOf(JsonPropertyInfo property) =>
        Of(property.AttributeProvider).Concat(Of(property.AssociatedParameter?.AttributeProvider));

    private static IEnumerable<ValidationAttribute> Of(ICustomAttributeProvider? provider) =>
        provider
            ?.GetCustomAttributes(typeof(ValidationAttribute), inherit: true)
            .OfType<ValidationAttribute>()
        ?? [];
}
