using System.Text.Json.Nodes;
using System.Text.Json.Schema;

namespace Waverless.AspNetCore.Users;

/// <summary>Widens a schema of the JSON that the serializer reads to all JSON that it writes.</summary>
internal static class ResultSchema
{
    public static void Widen(JsonSchemaExporterContext context, JsonObject schema)
    {
        var underlying = Nullable.GetUnderlyingType(context.TypeInfo.Type);
        var type = underlying ?? context.TypeInfo.Type;

        // Options, attributes and filters can omit members, and a subtype can add members.
        schema.Remove("required");
        if (schema["additionalProperties"] is JsonValue)
        {
            schema.Remove("additionalProperties");
        }

        if (type == typeof(DateTime) || type == typeof(Uri))
        {
            // These formats require an offset, and an absolute, escaped address.
            schema.Remove("format");
        }
        else if (type.IsEnum)
        {
            // A value without a name is written as a number.
            Allow(schema, "integer");
        }
        else if (type == typeof(double) || type == typeof(float) || type == typeof(Half))
        {
            // The pattern excludes NaN and infinity.
            schema.Remove("pattern");
        }

        // The exporter ignores [JsonNumberHandling] on a nullable number.
        if (
            underlying is { IsEnum: false }
            && TypesOf(schema).Any(one => one is "integer" or "number")
        )
        {
            Allow(schema, "string");
        }

        // A reference can be null in spite of its annotation, such as a navigation that was not loaded.
        if (!context.Path.IsEmpty && (!type.IsValueType || underlying is not null))
        {
            Allow(schema, "null");
        }
    }

    private static List<string> TypesOf(JsonObject schema) =>
        schema["type"] switch
        {
            JsonArray several => [.. several.GetValues<string>()],
            { } one => [one.ToString()],
            null => [],
        };

    // Nested schemas stay in their places, because references contain their paths.
    private static void Allow(JsonObject schema, string type)
    {
        var types = TypesOf(schema);
        if (types is not [] && !types.Contains(type))
        {
            schema["type"] = new JsonArray([.. types.Append(type).Select(one => (JsonNode?)one)]);
        }

        if (schema.FirstOrDefault(one => one.Key is "$ref" or "enum") is { Value: not null } rule)
        {
            schema.Remove(rule.Key);
            schema["anyOf"] = new JsonArray(new JsonObject { rule });
        }

        (schema["anyOf"] as JsonArray)?.Add((JsonNode)new JsonObject { ["type"] = type });
    }
}
