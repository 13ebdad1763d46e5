using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;

namespace Waverless.AspNetCore.Users;

/// <summary>Widens a schema of the JSON that the serializer reads to all JSON that it writes.</summary>
internal static class ResultSchema
{
    public static void Widen(JsonSchemaExporterContext context, JsonObject schema)
    {
        var underlying = Nullable.GetUnderlyingType(context.TypeInfo.Type);
        var type = underlying ?? context.TypeInfo.Type;

        var required = schema["required"] as JsonArray;
        required?.RemoveAll(name => !IsAlwaysWritten(context, name!.ToString()));
        if (required is { Count: 0 })
        {
            schema.Remove("required");
        }

        // A subtype can add members.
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

    private static bool IsAlwaysWritten(JsonSchemaExporterContext context, string name)
    {
        // An unknown subtype can be written as its base type, which need not have a schema of its own.
        var (owner, options) = (context.TypeInfo, context.TypeInfo.Options);
        if (
            context.BaseTypeInfo is not null
            || owner.PolymorphismOptions is not null
            || owner.Properties.FirstOrDefault(one => one.Name == name)
                is not { Get: not null, ShouldSerialize: null } member
        )
        {
            return false;
        }

#pragma warning disable SYSLIB0020 // The serializer still applies this option.
        var condition = options.IgnoreNullValues
            ? JsonIgnoreCondition.WhenWritingNull
            : options.DefaultIgnoreCondition;
#pragma warning restore SYSLIB0020
        var canBeNull =
            !member.PropertyType.IsValueType
            || Nullable.GetUnderlyingType(member.PropertyType) is not null;
        var isOmitted =
            condition == JsonIgnoreCondition.WhenWritingNull
                ? canBeNull
                : condition != JsonIgnoreCondition.Never;
        var isSkipped =
            member.Set is null
            && (options.IgnoreReadOnlyProperties || options.IgnoreReadOnlyFields);

        // An override can have [JsonIgnore].
        var isFinal =
            owner.Type.IsSealed
            || member.AttributeProvider
                is FieldInfo
                    or PropertyInfo { GetMethod: { IsVirtual: false } or { IsFinal: true } };
        return isFinal && !isOmitted && !isSkipped;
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
