using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Hosting.Views;

/// <summary>Replaces the numbers of enums in JSON by their names, for copies that people read.</summary>
/// <remarks>Creates no instance of the type, so masked values and unknown members stay.</remarks>
internal sealed class EnumNames(Utf8JsonWriter writer)
{
    private const int DepthMax = 256;

    private bool _hasChanged;

    /// <summary>Returns null if the bytes are not JSON, or contain no number that has a name.</summary>
    public static byte[]? Apply(ReadOnlyMemory<byte> json, JsonTypeInfo? type)
    {
        if (type is null || json.IsEmpty)
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(json, new() { MaxDepth = DepthMax });
            var buffer = new ArrayBufferWriter<byte>(json.Length);
            using var writer = new Utf8JsonWriter(buffer);
            var names = new EnumNames(writer);
            names.Write(document.RootElement, JsonCodec.Of(type).ContractFor(json.Span));
            writer.Flush();
            return names._hasChanged ? buffer.WrittenSpan.ToArray() : null;
        }
        catch (Exception invalid)
            when (invalid is JsonException || JsonCodec.IsUnsupported(invalid))
        {
            return null;
        }
    }

    private void Write(JsonElement value, JsonTypeInfo? type)
    {
        if (type is not null && Nullable.GetUnderlyingType(type.Type) is { } underlying)
        {
            type = PartOf(type, underlying);
        }

        switch (value.ValueKind, type?.Kind)
        {
            case (JsonValueKind.Number, JsonTypeInfoKind.None)
                when NameOf(value, type!) is { } name:
                writer.WriteStringValue(name);
                _hasChanged = true;
                break;
            case (JsonValueKind.Array, JsonTypeInfoKind.Enumerable):
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                {
                    Write(item, PartOf(type!, type!.ElementType));
                }

                writer.WriteEndArray();
                break;
            case (JsonValueKind.Object, JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary):
                var actual = SubtypeOf(value, type!) ?? type!;
                writer.WriteStartObject();
                foreach (var member in value.EnumerateObject())
                {
                    writer.WritePropertyName(member.Name);
                    Write(
                        member.Value,
                        PartOf(actual, actual.ElementType ?? TypeOf(member.Name, actual))
                    );
                }

                writer.WriteEndObject();
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    private static JsonTypeInfo? PartOf(JsonTypeInfo owner, Type? part) =>
        part is null ? null : SensitiveContract.Find(owner.Options, part);

    // A member's own converter can give its numbers another meaning.
    private static Type? TypeOf(string member, JsonTypeInfo owner)
    {
        var comparison = owner.Options.PropertyNameCaseInsensitive
            ? StringComparison.OrdinalIgnoreCase
            : StringComparison.Ordinal;
        return owner
            .Properties.FirstOrDefault(one =>
                one.CustomConverter is null && one.Name.Equals(member, comparison)
            )
            ?.PropertyType;
    }

    private static JsonTypeInfo? SubtypeOf(JsonElement value, JsonTypeInfo type) =>
        type.PolymorphismOptions is { } subtypes
        && value.TryGetProperty(subtypes.TypeDiscriminatorPropertyName, out var found)
            ? PartOf(
                type,
                subtypes
                    .DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == $"{found}")
                    .DerivedType
            )
            : null;

    private static string? NameOf(JsonElement number, JsonTypeInfo type)
    {
        try
        {
            return
                type.Type.IsEnum
                && number.Deserialize(type) is Enum value
                && $"{value}" != $"{value:D}"
                ? $"{value}"
                : null;
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            // The number is out of range, or the enum's converter rejects it.
            return null;
        }
    }
}
