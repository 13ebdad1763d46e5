using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Applies the validation attributes of a type to payloads that were read from JSON. The attributes
/// come from the JSON metadata, so that validation also works with Native AOT. The guest library of C#
/// scripts includes this file too.
/// </summary>
internal sealed class JsonRules
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonRules> _known = [];

    private readonly List<(JsonPropertyInfo Property, ValidationAttribute[] Rules)> _members = [];
    private readonly ValidationAttribute[] _own;

    private JsonRules(JsonTypeInfo type)
    {
        if (type.Kind == JsonTypeInfoKind.Object)
        {
            foreach (var property in type.Properties.Where(property => property.Get is not null))
            {
                _members.Add((property, [.. RulesOf(property)]));
            }
        }

        _own = [.. Of(type.Type)];
        HasRules = Contains(type, []);
    }

    /// <summary>Whether the type or a type that it contains has validation attributes.</summary>
    private bool HasRules { get; }

    /// <summary>Returns whether the payloads of a type need a check.</summary>
    public static bool ExistFor(JsonTypeInfo type) => Of(type).HasRules;

    /// <summary>Checks a payload and records the reasons why it is not valid.</summary>
    public static void Check(IInputErrors context, object payload, JsonTypeInfo type) =>
        Walk(context, "", payload, type);

    private static JsonRules Of(JsonTypeInfo type) =>
        _known.GetValue(type, static type => new JsonRules(type));

    private static void Walk(IInputErrors context, string path, object value, JsonTypeInfo type)
    {
        // The value can have a subtype with further members and rules.
        type =
            value.GetType() == type.Type
                ? type
                : SubtypesOf(type).FirstOrDefault(one => one.Type == value.GetType()) ?? type;
        if (ContentOf(type, type.ElementType) is { } element && Of(element).HasRules)
        {
            foreach (var (name, item) in ItemsOf(path, value, type))
            {
                Enter(context, name, item, element);
            }
        }

        foreach (var (property, rules) in Of(type)._members)
        {
            var member = property.Get!(value);
            var name = path.Length == 0 ? property.Name : $"{path}.{property.Name}";
            InputRules.Check(context, value, name, member, rules);
            if (ContentOf(type, property.PropertyType) is { } content && Of(content).HasRules)
            {
                Enter(context, name, member, content);
            }
        }

        InputRules.CheckObject(context, path, value, Of(type)._own);
    }

    private static IEnumerable<(string Name, object? Value)> ItemsOf(
        string path,
        object collection,
        JsonTypeInfo type
    )
    {
        if (type.Kind == JsonTypeInfoKind.Dictionary && collection is IDictionary entries)
        {
            foreach (DictionaryEntry entry in entries)
            {
                yield return ($"{path}[{entry.Key}]", entry.Value);
            }
        }
        else if (type.Kind == JsonTypeInfoKind.Enumerable && collection is IEnumerable items)
        {
            var index = 0;
            foreach (var item in items)
            {
                yield return ($"{path}[{index++}]", item);
            }
        }
    }

    /// <summary>Returns the types that a payload of a type can have, including a nullable's value.</summary>
    private static IEnumerable<JsonTypeInfo> SubtypesOf(JsonTypeInfo type) =>
        (type.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? [])
            .Append(Nullable.GetUnderlyingType(type.Type))
            .Select(derived => ContentOf(type, derived))
            .OfType<JsonTypeInfo>();

    private static void Enter(IInputErrors context, string path, object? value, JsonTypeInfo type)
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

        return typeof(IValidatableObject).IsAssignableFrom(type.Type)
            || Of(type.Type).Any()
            || type.Properties.Any(property => RulesOf(property).Any())
            || type.Properties.Select(property => property.PropertyType)
                .Append(type.ElementType)
                .Select(content => ContentOf(type, content))
                .Concat(SubtypesOf(type))
                .Any(content => content is not null && Contains(content, seen));
    }

    /// <summary>
    /// Returns the metadata of a contained type. Null if the type has no members of its own.
    /// </summary>
    private static JsonTypeInfo? ContentOf(JsonTypeInfo type, Type? content) =>
        content is not null
        && type.Options.TryGetTypeInfo(content, out var found)
        && found.Kind != JsonTypeInfoKind.None
            ? found
            : null;

    /// <summary>
    /// Returns the validation attributes of a property and of the matching constructor parameter, if
    /// there is one.
    /// </summary>
    private static IEnumerable<ValidationAttribute> RulesOf(JsonPropertyInfo property) =>
        OfMember(property.AttributeProvider as MemberInfo)
            .Concat(Of(property.AssociatedParameter?.AttributeProvider))
            .Concat(OfBaseRecord(property));

    // Unlike the method of MemberInfo, this method finds the attributes of an overridden property.
    private static IEnumerable<ValidationAttribute> OfMember(MemberInfo? member) =>
        member?.GetCustomAttributes<ValidationAttribute>() ?? [];

    /// <summary>
    /// Returns the attributes of the parameter with which a base record declares a property.
    /// </summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "A base constructor is kept, because the derived constructor calls it."
    )]
    private static IEnumerable<ValidationAttribute> OfBaseRecord(JsonPropertyInfo property) =>
        property.AttributeProvider is MemberInfo { DeclaringType: { } declaring } member
        && (property.AssociatedParameter?.AttributeProvider as ParameterInfo)?.Member.DeclaringType
            is { } created
        && created != declaring
            ? declaring
                .GetConstructors(
                    BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic
                )
                .SelectMany(constructor => constructor.GetParameters())
                .Where(parameter => parameter.Name == member.Name)
                .SelectMany(Of)
            : [];

    private static IEnumerable<ValidationAttribute> Of(ICustomAttributeProvider? provider) =>
        provider
            ?.GetCustomAttributes(typeof(ValidationAttribute), inherit: true)
            .OfType<ValidationAttribute>()
        ?? [];
}
