using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities.Json;

/// <summary>Writes a wrapper as a JSON context would, and any other id as its text.</summary>
/// <remarks>Also reads a bare value, so a property can change from <c>Guid</c> to its wrapper.</remarks>
internal sealed class TypedIdConverter<TId>(TypedId id) : JsonConverter<TId>, IWrapperConverter
{
    public Type ValueType => id.ValueType;

    public override TId Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    )
    {
        using var json = JsonDocument.ParseValue(ref reader);
        var value =
            json.RootElement.ValueKind == JsonValueKind.Object
                ? json
                    .RootElement.EnumerateObject()
                    .FirstOrDefault(one =>
                        one.Name.Equals(id.JsonName, StringComparison.OrdinalIgnoreCase)
                    )
                    .Value
                : json.RootElement;
        return value.ValueKind switch
        {
            JsonValueKind.Null => default!,
            JsonValueKind.String
            or JsonValueKind.Number when id.FromValue(value.ToString()) is TId read => read,
            _ => throw new JsonException(),
        };
    }

    public override void Write(Utf8JsonWriter writer, TId value, JsonSerializerOptions options)
    {
        var text = id.TextOf(value);
        if (!id.IsWrapper)
        {
            writer.WriteStringValue(text);
            return;
        }

        if (text is null ? !typeof(TId).IsValueType : id.TextOf(id.FromValue(text)) != text)
        {
            throw new NotSupportedException(
                $"A {typeof(TId).Name} has no value, or its constructor rejects or changes the value."
            );
        }

        writer.WriteStartObject();
        writer.WritePropertyName(id.JsonName);
        if (id.ValueType.IsPrimitive)
        {
            writer.WriteRawValue(text!);
        }
        else
        {
            writer.WriteStringValue(text);
        }

        writer.WriteEndObject();
    }
}
