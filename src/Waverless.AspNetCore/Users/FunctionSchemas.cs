using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Functions;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Users;

/// <summary>Creates the JSON schemas of a function.</summary>
/// <param name="options">The options that read and write its JSON. Null for the web defaults.</param>
internal sealed class FunctionSchemas(JsonSerializerOptions? options)
{
    // Results are not validated, so a client could reject them for the constraints of their types.
    private static readonly JsonSchemaExporterOptions _output = ExporterOf(
        SchemaKeywords.AddDescription,
        ResultSchema.Widen
    );
    private static readonly JsonSchemaExporterOptions _input = ExporterOf(DescribeInput);

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2026",
        Justification = "Guarded by the feature switch."
    )]
    [UnconditionalSuppressMessage(
        "AOT",
        "IL3050",
        Justification = "Guarded by the feature switch."
    )]
    private static JsonSerializerOptions? Defaults() =>
        JsonSerializer.IsReflectionEnabledByDefault ? JsonSerializerOptions.Web : null;

    public JsonElement InputOf(NamedArguments arguments)
    {
        var properties = new JsonObject();
        foreach (var one in arguments.All)
        {
            var schema =
                one.IsBinary
                    ? new JsonObject { ["type"] = "string", ["contentEncoding"] = "base64" }
                : one.IsList
                    ? new JsonObject
                    {
                        ["type"] = "array",
                        ["items"] = OfText(one.Type.GetElementType() ?? typeof(string)),
                    }
                : one.Parameter.IsJson ? OfJson(one.Type, _input, $"/properties/{one.Name}") ?? []
                : OfText(one.Type);

            properties[one.Name] = DescribeInput(schema, one.Declaration);
        }

        return ElementOf(
            new()
            {
                ["type"] = "object",
                ["properties"] = properties,
                ["required"] = ArrayOf(
                    arguments.All.Where(one => one.IsRequired).Select(one => one.Name)
                ),
                ["additionalProperties"] = false,
            }
        );
    }

    public JsonElement? OutputOf(OwnRoute? route, EndpointMetadataCollection metadata)
    {
        if (route is null)
        {
            return null;
        }

        var type = route.Declared.IsWorkflow
            ? route.Declared.WorkflowResult?.Type ?? typeof(void)
            : ReturnTypes.ValueOf(route.Declared.Method);
        if (route.MayStream || type == typeof(FunctionResponse) || type == typeof(InvocationResult))
        {
            type =
                metadata
                    .OfType<IProducesResponseTypeMetadata>()
                    .LastOrDefault(one =>
                        one.StatusCode is >= 200 and < 300
                        && one.ContentTypes.Contains(MediaType.Json)
                    )
                    ?.Type
                ?? typeof(void);
        }

        return
            type != typeof(void)
            && !PayloadTypes.IsPlain(type)
            && OfJson(type, _output) is { } schema
            ? ElementOf(schema)
            : null;
    }

    private static JsonElement ElementOf(JsonObject schema) =>
        JsonElement.Parse(schema.ToJsonString());

    private static JsonArray ArrayOf(IEnumerable<string> texts) =>
        new(texts.Select(text => (JsonNode?)text).ToArray());

    /// <summary>Returns the schema of a value that is parsed from text, not by the serializer.</summary>
    private static JsonObject OfText(Type type) =>
        Nullable.GetUnderlyingType(type) is { } underlying ? OfText(underlying)
        : type.IsEnum && Enum.GetNames(type) is not []
            ? new() { ["type"] = "string", ["enum"] = ArrayOf(Enum.GetNames(type)) }
        : new()
        {
            ["type"] = Type.GetTypeCode(type) switch
            {
                TypeCode.Boolean => "boolean",
                >= TypeCode.SByte and <= TypeCode.UInt64 => "integer",
                >= TypeCode.Single and <= TypeCode.Decimal => "number",
                _ => "string",
            },
        };

    private static JsonNode DescribeInput(JsonNode schema, ICustomAttributeProvider? member) =>
        SchemaKeywords.AddConstraints(SchemaKeywords.AddDescription(schema, member), member);

    private static JsonSchemaExporterOptions ExporterOf(
        Func<JsonNode, ICustomAttributeProvider?, JsonNode> describe,
        Action<JsonSchemaExporterContext, JsonObject>? adjust = null
    ) =>
        new()
        {
            TreatNullObliviousAsNonNullable = true,
            TransformSchemaNode = (context, schema) =>
            {
                if (schema is JsonObject keywords)
                {
                    SchemaKeywords.AddEncoding(keywords, context.TypeInfo.Type);
                    adjust?.Invoke(context, keywords);
                }
                else if (!context.Path.IsEmpty)
                {
                    // Clients of tools reject the short form "true".
                    schema = new JsonObject();
                }

                return describe(
                    describe(schema, context.PropertyInfo?.AssociatedParameter?.AttributeProvider),
                    context.PropertyInfo?.AttributeProvider
                );
            },
        };

    /// <summary>Adds the path of a schema within its document to its references.</summary>
    private static void MoveReferences(JsonNode? schema, string root)
    {
        if (
            schema is JsonObject
            && schema["$ref"] is JsonValue reference
            && reference.ToString() is ['#', .. var path]
        )
        {
            // The exporter can leave characters in a name that a URI does not allow.
            var names = (root + path).Split('/').Select(Uri.UnescapeDataString);
            schema["$ref"] = "#" + string.Join('/', names.Select(Uri.EscapeDataString));
        }

        foreach (
            var child in (schema as JsonObject)?.Select(one => one.Value)
                ?? schema as JsonArray
                ?? []
        )
        {
            MoveReferences(child, root);
        }
    }

    /// <summary>Returns null if the type accepts any JSON, or if the serializer cannot describe it.</summary>
    private JsonObject? OfJson(Type type, JsonSchemaExporterOptions exporter, string root = "")
    {
        try
        {
            var schema = (options ?? Defaults())?.GetJsonSchemaAsNode(type, exporter);
            MoveReferences(schema, root);
            return schema as JsonObject;
        }
        catch (Exception e)
            when (e
                    is NotSupportedException
                        or InvalidOperationException
                        or JsonException
                        or ArgumentException
            )
        {
            return null;
        }
    }
}
