using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>A member of a <see cref="ValueShape"/>.</summary>
internal sealed class ShapeMember
{
    public ShapeMember(JsonTypeInfo owner, JsonPropertyInfo property, ValueShape? value)
    {
        Property = property;
        Name = property.Name;
        Value = value;
        Utf8Name = JsonEncodedText.Encode(Name, owner.Options.Encoder).EncodedUtf8Bytes.ToArray();
        var declared = (owner.Options.TypeInfoResolver as IDeclaredMembers)?.Find(property);
        DeclaredName = declared?.Name ?? (property.AttributeProvider as MemberInfo)?.Name ?? Name;
        IsStored = WholeContract.IsRestored(property, owner);
        CanBeNeeded =
            IsStored
            && (
                property.IsRequired
                || (
                    !CanBeOmitted(property)
                    && !(declared?.IsOptional ?? IsOptional(owner, property))
                )
            );
    }

    /// <summary>Creates the only member of an object that a converter writes.</summary>
    public ShapeMember(string name)
    {
        Name = name;
        DeclaredName = name;
        Utf8Name = JsonEncodedText.Encode(name).EncodedUtf8Bytes.ToArray();
        IsStored = true;
    }

    /// <summary>Null if a converter writes the member's object.</summary>
    public JsonPropertyInfo? Property { get; }

    /// <summary>Name in JSON.</summary>
    public string Name { get; }

    /// <summary>The name as the serializer writes it.</summary>
    public byte[] Utf8Name { get; }

    /// <summary>Name in C#.</summary>
    public string DeclaredName { get; }

    /// <summary>Null if the value contains no object and no enum.</summary>
    public ValueShape? Value { get; }

    /// <summary>Whether a read restores the member.</summary>
    public bool IsStored { get; }

    /// <summary>Whether the member is not nullable, and has no default unless by an initializer.</summary>
    public bool CanBeNeeded { get; }

    /// <summary>Returns whether the type itself writes no member for a zero.</summary>
    private static bool CanBeOmitted(JsonPropertyInfo property) =>
        property.Options.TypeInfoResolver is not IDeclaredMembers
        && (HiddenState.IgnoreConditionOf(property) ?? property.Options.DefaultIgnoreCondition)
            is JsonIgnoreCondition.WhenWritingDefault
                or JsonIgnoreCondition.WhenWriting;

    private bool IsOptional(JsonTypeInfo owner, JsonPropertyInfo property) =>
        property.AssociatedParameter is { IsMemberInitializer: false } parameter
            ? parameter.HasDefaultValue || parameter.IsNullable
            : IsNullable(property) || HasOptionalParameter(owner.Type, property);

    private static bool IsNullable(JsonPropertyInfo property) =>
        property.PropertyType.IsValueType
            ? Nullable.GetUnderlyingType(property.PropertyType) is not null
            : property.IsGetNullable || property.Get is null;

    // System.Text.Json creates a struct without its constructor, so a default of zero is still correct.
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "A constructor that is trimmed gives no default."
    )]
    private bool HasOptionalParameter(Type owner, JsonPropertyInfo property) =>
        owner.IsValueType
        && owner
            .GetConstructors()
            .SelectMany(one => one.GetParameters())
            .Any(one =>
                one.HasDefaultValue
                && FormerMember.AreAlike(one.Name, DeclaredName)
                && InitDefaults.IsZero(one.DefaultValue, property.PropertyType)
            );
}

/// <summary>A resolver whose contracts do not show the declarations of their members.</summary>
internal interface IDeclaredMembers
{
    /// <summary>Returns a member's name in C#, and whether JSON may lack the member.</summary>
    (string Name, bool IsOptional)? Find(JsonPropertyInfo member);

    /// <summary>Returns the member of an object that is written like a typed id. Otherwise null.</summary>
    string? FindWrapped(JsonTypeInfo contract);
}
