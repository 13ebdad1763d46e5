using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Entities.Json;

/// <summary>Finds the members of JSON that reading would skip, or would leave at null or zero.</summary>
/// <remarks>
/// The strict options of System.Text.Json do not cover missing properties, and generated contracts have no
/// nullability. The texts quote no values, which can be secret.
/// </remarks>
internal static class MemberCheck
{
    private static readonly ConditionalWeakTable<JsonPropertyInfo, Declaration> Declarations = [];

    /// <summary>Describes the first mismatch between JSON and the value that was read, or null.</summary>
    public static string? Find(ReadOnlySpan<byte> json, object? value, JsonTypeInfo type)
    {
        var options = new JsonDocumentOptions
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = type.Options.MaxDepth,
        };
        return Find(JsonElement.Parse(json, options), value, type, "");
    }

    private static string? Find(JsonElement json, object? value, JsonTypeInfo type, string path)
    {
        // The members of preserved references are not those of the types.
        if (value is null || type.Options.ReferenceHandler == ReferenceHandler.Preserve)
        {
            return null;
        }

        var items = (type.Kind, json.ValueKind) switch
        {
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => json.EnumerateArray(),
            (JsonTypeInfoKind.Dictionary, JsonValueKind.Object) => json.EnumerateObject()
                .Select(one => one.Value),
            _ => null,
        };
        if (items is not null && PartOf(type, type.ElementType!) is { } part)
        {
            return items
                .Select((item, index) => Find(item, TryRead(item, part), part, $"{path}[{index}]"))
                .FirstOrDefault(found => found is not null);
        }

        return type.Kind == JsonTypeInfoKind.Object && json.ValueKind == JsonValueKind.Object
            ? FindInObject(json, value, type, path is "" ? "" : path + ".")
            : null;
    }

    private static string? FindInObject(
        JsonElement json,
        object value,
        JsonTypeInfo type,
        string path
    )
    {
        var discriminator = type.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        type = discriminator is null ? type : PartOf(type, value.GetType()) ?? type;
        var members = type
            .Properties.Where(one =>
                !one.IsExtensionData && (one.Get is not null || one.Set is not null)
            )
            .ToList();
        var comparison = type.Options.PropertyNameCaseInsensitive
            ? StringComparison.OrdinalIgnoreCase
            : StringComparison.Ordinal;
        var given = new Dictionary<JsonPropertyInfo, JsonElement>();
        foreach (var one in json.EnumerateObject())
        {
            var name = one.Name;
            if (members.Find(known => known.Name.Equals(name, comparison)) is { } member)
            {
                if (!given.TryAdd(member, one.Value))
                {
                    return $"The member '{path}{name}' is given twice; expected once.";
                }
            }
            else if (
                name != discriminator
                && (path, name) != ("", "~version")
                && !type.Properties.Any(known => known.IsExtensionData)
                && FormerMember.Find(FormerMember.Of(type.Type), name) is null
            )
            {
                var names = string.Join(", ", members.Select(known => known.Name));
                return $"The member '{path}{name}' is unknown; expected {names}.";
            }
        }

        return members
            .Where(one => one.Get is not null && WholeContract.IsRestored(one, type))
            .Select(one =>
                FindInMember(given.GetValueOrDefault(one), value, type, one, path + one.Name)
            )
            .FirstOrDefault(found => found is not null);
    }

    private static string? FindInMember(
        JsonElement json,
        object owner,
        JsonTypeInfo type,
        JsonPropertyInfo member,
        string path
    )
    {
        var value = member.Get!(owner);
        var declared = Declarations.GetOrAdd(member, DeclarationOf, type.Type);
        if (json.ValueKind == JsonValueKind.Undefined)
        {
            var isOmitted = member.ShouldSerialize is { } isWritten
                ? !isWritten(owner, value)
                : type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault;
            var isBlank =
                value is null || (!isOmitted && InitDefaults.IsZero(value, member.PropertyType));
            return isBlank && declared is { IsNullable: false, HasDefault: false }
                ? $"The member '{path}' is missing, and has no default. Add the member."
                : null;
        }

        return value is null && !declared.IsNullable
                ? $"The member '{path}' is null; expected a value."
            : member.CustomConverter is null && PartOf(type, member.PropertyType) is { } part
                ? Find(json, value, part, path)
            : null;
    }

    /// <summary>Returns the contract of a type that has members or items. Otherwise null.</summary>
    private static JsonTypeInfo? PartOf(JsonTypeInfo owner, Type type) =>
        owner.Options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var part)
        && part.Kind != JsonTypeInfoKind.None
            ? part
            : null;

    private static object? TryRead(JsonElement item, JsonTypeInfo type)
    {
        try
        {
            return item.Deserialize(type);
        }
        catch (Exception failure)
            when (failure is JsonException || JsonCodec.IsUnsupported(failure))
        {
            // The settings of the enclosing member have made the item readable.
            return null;
        }
    }

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "A member without metadata counts as nullable."
    )]
    private static Declaration DeclarationOf(JsonPropertyInfo member, Type owner)
    {
        var declared =
            member.AttributeProvider as MemberInfo
            ?? owner
                .GetProperties()
                .Concat<MemberInfo>(owner.GetFields())
                .FirstOrDefault(one =>
                    member.Name.Equals(
                        one.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? one.Name,
                        StringComparison.OrdinalIgnoreCase
                    )
                );
        var nullability = declared switch
        {
            PropertyInfo property => new NullabilityInfoContext().Create(property),
            FieldInfo stored => new NullabilityInfoContext().Create(stored),
            _ => null,
        };
        return new(
            member.PropertyType.IsValueType
                ? Nullable.GetUnderlyingType(member.PropertyType) is not null
                : nullability?.ReadState != NullabilityState.NotNull,
            owner
                .GetConstructors()
                .SelectMany(one => one.GetParameters())
                .Any(one =>
                    one.IsOptional
                    && string.Equals(one.Name, declared?.Name, StringComparison.OrdinalIgnoreCase)
                )
        );
    }

    private sealed record Declaration(bool IsNullable, bool HasDefault);
}
