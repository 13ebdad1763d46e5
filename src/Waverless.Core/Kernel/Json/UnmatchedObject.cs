using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>An object in JSON that has no member in common with the type that reads it.</summary>
/// <param name="Path">Path in the receiver's type, without keys of dictionaries. Empty for the root.</param>
/// <param name="Sent">Names of the object's members.</param>
/// <param name="Type">Contract that reads the object.</param>
internal sealed record UnmatchedObject(string Path, List<string> Sent, JsonTypeInfo Type)
{
    /// <summary>Names of the members that the receiver's type reads.</summary>
    public IEnumerable<string> Expected => ReadMembersOf(Type).Select(one => one.Name);

    /// <summary>Returns the first such object, or null.</summary>
    /// <param name="json">A value.</param>
    /// <param name="writer">Contract that has written the value. Null to judge by the JSON alone.</param>
    /// <param name="reader">Contract that reads the value.</param>
    /// <param name="path">Path of the value.</param>
    public static UnmatchedObject? Find(
        JsonElement json,
        JsonTypeInfo? writer,
        JsonTypeInfo reader,
        string path = ""
    )
    {
        // A document or a converter has no members that its sender has declared.
        if (writer?.Kind == JsonTypeInfoKind.None || writer?.Type == reader.Type)
        {
            return null;
        }

        return (json.ValueKind, reader.Kind) switch
        {
            (JsonValueKind.Object, JsonTypeInfoKind.Object) => FindInObject(
                json,
                writer,
                reader,
                path
            ),
            (JsonValueKind.Object, JsonTypeInfoKind.Dictionary) => json.EnumerateObject()
                .Select(one => FindInPart(one.Value, one.Name, reader.ElementType!))
                .FirstOrDefault(found => found is not null),
            (JsonValueKind.Array, JsonTypeInfoKind.Enumerable) => json.EnumerateArray()
                .Select(item => FindInPart(item, "", reader.ElementType!))
                .FirstOrDefault(found => found is not null),
            _ => null,
        };

        UnmatchedObject? FindInPart(JsonElement part, string name, Type type) =>
            FindIn(part, writer, name, ContractOf(reader, type), path + "[]");
    }

    private static UnmatchedObject? FindInObject(
        JsonElement json,
        JsonTypeInfo? writer,
        JsonTypeInfo reader,
        string path
    )
    {
        var subtype = SubtypeOf(json, reader);
        var type = subtype ?? reader;
        writer = writer is null ? null : SubtypeOf(json, writer) ?? writer;
        var comparison = type.Options.PropertyNameCaseInsensitive
            ? StringComparison.OrdinalIgnoreCase
            : StringComparison.Ordinal;
        var members = ReadMembersOf(type).ToList();
        var skipped = new List<string>();
        var hasMatch = subtype is not null || members.Exists(one => one.IsExtensionData);
        foreach (var sent in json.EnumerateObject())
        {
            var name = sent.Name;
            if (members.Find(one => one.Name.Equals(name, comparison)) is not { } member)
            {
                skipped.Add(name);
                continue;
            }

            hasMatch = true;
            var part = member.CustomConverter is null
                ? ContractOf(type, member.PropertyType)
                : null;
            if (FindIn(sent.Value, writer, name, part, $"{path}.{member.Name}") is { } found)
            {
                return found;
            }
        }

        // These are discriminators and the ids of preserved references.
        skipped.RemoveAll(name => name.StartsWith('$'));
        hasMatch = hasMatch || (skipped.Count > 0 && HasFormerName(skipped, type));
        return hasMatch || skipped.Count == 0 || members.Count == 0 || MayMatch()
            ? null
            : new(path.TrimStart('.'), skipped, type);

        // The keys of a dictionary are data. A member that is omitted for its null or zero does arrive.
        bool MayMatch() =>
            writer is not null
            && (
                writer.Kind != JsonTypeInfoKind.Object
                || writer.Properties.Any(own =>
                    own.Get is not null
                    && !skipped.Contains(own.Name)
                    && (
                        own.IsExtensionData
                        || members.Exists(one => FormerMember.AreAlike(one.Name, own.Name))
                    )
                )
            );
    }

    private static bool HasFormerName(List<string> names, JsonTypeInfo type) =>
        FormerMember.Of(type.Type) is var former
        && names.Exists(name => FormerMember.Find(former, name) is not null);

    /// <summary>Searches a part of the value that <paramref name="owner"/> has written.</summary>
    private static UnmatchedObject? FindIn(
        JsonElement json,
        JsonTypeInfo? owner,
        string name,
        JsonTypeInfo? reader,
        string path
    )
    {
        if (reader is null || json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            return null;
        }

        if (owner is null)
        {
            return Find(json, null, reader, path);
        }

        var type =
            owner.ElementType
            ?? owner
                .Properties.FirstOrDefault(one => one.Name == name && one.CustomConverter is null)
                ?.PropertyType;
        return ContractOf(owner, type) is { } writer ? Find(json, writer, reader, path) : null;
    }

    private static IEnumerable<JsonPropertyInfo> ReadMembersOf(JsonTypeInfo type) =>
        type.Properties.Where(one => WholeContract.IsRestored(one, type));

    /// <summary>Returns the subtype that the discriminator of an object names, or null.</summary>
    private static JsonTypeInfo? SubtypeOf(JsonElement json, JsonTypeInfo type) =>
        type.PolymorphismOptions is { } subtypes
        && json.TryGetProperty(subtypes.TypeDiscriminatorPropertyName, out var named)
            ? ContractOf(
                type,
                subtypes
                    .DerivedTypes.FirstOrDefault(one =>
                        FormattableString.Invariant($"{one.TypeDiscriminator}") == named.ToString()
                    )
                    .DerivedType
            )
            : null;

    /// <summary>Returns the contract of a type that another contract uses. Null if there is none.</summary>
    public static JsonTypeInfo? ContractOf(JsonTypeInfo owner, Type? type) =>
        type is null
            ? null
            : PolymorphicBase.ContractOf(Nullable.GetUnderlyingType(type) ?? type, owner.Options);
}
