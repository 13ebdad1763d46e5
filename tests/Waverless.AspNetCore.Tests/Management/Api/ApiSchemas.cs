using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Xml.Linq;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management.Api;

/// <summary>Creates JSON Schemas from the JSON contracts and the XML docs of the API's records.</summary>
internal sealed class ApiSchemas
{
    private static readonly Type[] Records =
    [
        .. typeof(ApiJson)
            .Assembly.GetTypes()
            .Where(type => type.Namespace == typeof(ApiJson).Namespace),
    ];

    private static readonly ILookup<string, XElement> Summaries = XDocument
        .Load(Path.ChangeExtension(typeof(ApiJson).Assembly.Location, ".xml"))
        .Descendants("summary")
        .ToLookup(summary => (string?)summary.Parent!.Attribute("name") ?? "");

    private readonly bool _isStrict;

    /// <param name="description">The operations whose responses are described.</param>
    /// <param name="isStrict">Whether undeclared properties are errors.</param>
    public ApiSchemas(ApiDescription description, bool isStrict)
    {
        _isStrict = isStrict;
        var responses = description
            .Operations.Where(one => one.ReturnsJson)
            .Select(one => one.Answer);
        var events = Records
            .Select(type => type.Name)
            .Where(name => name.EndsWith("Event", StringComparison.Ordinal))
            .Order();
        var requests = description.Operations.Select(one => one.Body).OfType<string>();
        foreach (
            var record in responses.Concat(requests).Concat(events).Append(nameof(ProblemInfo))
        )
        {
            Of(record);
        }
    }

    /// <summary>The schemas of all records that clients receive, by name.</summary>
    public JsonObject Named { get; } = [];

    /// <summary>Returns the schema of a response that <c>management.api</c> names.</summary>
    public JsonObject Of(string record) =>
        record switch
        {
            "any" => [],
            "CountsInfo of jobs" => CountsOf(StatusKind.Jobs),
            "CountsInfo of workflows" => CountsOf(StatusKind.Workflows),
            _ => Of(Records.Single(type => type.Name == record)),
        };

    /// <summary>Returns the schema of <see cref="CountsInfo"/> with the names of the states.</summary>
    private JsonObject CountsOf(StatusKind kind)
    {
        var schema = Named[Define(ApiJson.ContractOf(typeof(CountsInfo)))]!.DeepClone();
        var states = schema["properties"]!["states"]!;
        states["properties"] = new JsonObject(
            kind.States.ToDictionary(state => state, JsonNode? (_) => Of(typeof(long)))
        );
        states["required"] = new JsonArray([.. kind.States]);
        if (_isStrict)
        {
            states["additionalProperties"] = false;
        }

        return schema.AsObject();
    }

    private JsonObject Of(Type type)
    {
        var contract = ApiJson.ContractOf(Nullable.GetUnderlyingType(type) ?? type);
        return contract.Kind switch
        {
            JsonTypeInfoKind.Object => new()
            {
                ["$ref"] = "#/components/schemas/" + Define(contract),
            },
            JsonTypeInfoKind.Enumerable => new()
            {
                ["type"] = "array",
                ["items"] = Of(contract.ElementType!),
            },
            JsonTypeInfoKind.Dictionary => new()
            {
                ["type"] = "object",
                ["additionalProperties"] = Of(contract.ElementType!),
            },
            _ => OfValue(contract.Type),
        };
    }

    private static JsonObject OfValue(Type type) =>
        type.Name switch
        {
            nameof(UserData) => [],
            nameof(Timestamp) or nameof(DateTimeOffset) => new()
            {
                ["type"] = "string",
                ["format"] = "date-time",
            },
            nameof(String) or "Byte[]" => new() { ["type"] = "string" },
            nameof(Boolean) => new() { ["type"] = "boolean" },
            nameof(Double) or nameof(Single) => new() { ["type"] = "number" },
            _ when type.IsPrimitive => new() { ["type"] = "integer" },
            _ => throw new NotSupportedException($"There is no schema for {type}."),
        };

    /// <summary>Adds the schema of a record if it is new, and returns its name.</summary>
    private string Define(JsonTypeInfo contract)
    {
        var name =
            contract.Type == typeof(Alert)
                ? "Attention"
                : contract.Type.Name.Replace("Info", "", StringComparison.Ordinal);
        var (members, required) = (new JsonObject(), new JsonArray());
        var schema = new JsonObject
        {
            ["type"] = "object",
            ["properties"] = members,
            ["required"] = required,
        };
        if (!Named.TryAdd(name, schema))
        {
            return name;
        }

        Describe(schema, [$"T:{contract.Type.FullName}"]);
        foreach (var member in contract.Properties)
        {
            var property = (PropertyInfo)member.AttributeProvider!;
            if (property.IsDefined(typeof(BetweenNodesAttribute)))
            {
                continue;
            }

            var isNullWritten =
                property.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
                == JsonIgnoreCondition.Never;
            members.Add(member.Name, Of(property, isNullWritten));
            if (isNullWritten || !member.IsGetNullable)
            {
                required.Add(member.Name);
            }
        }

        if (_isStrict)
        {
            schema["additionalProperties"] = false;
        }

        return name;
    }

    private JsonObject Of(PropertyInfo property, bool isNullWritten)
    {
        var schema = Of(property.PropertyType);
        if (isNullWritten)
        {
            schema["type"] = new JsonArray((string?)schema["type"], "null");
        }

        if (property.GetCustomAttribute<AllowedValuesAttribute>() is { } allowed)
        {
            schema["enum"] = new JsonArray([.. allowed.Values.Cast<string>()]);
        }

        var owners = property.DeclaringType!.GetInterfaces().Prepend(property.DeclaringType);
        Describe(schema, owners.Select(owner => $"P:{owner.FullName}.{property.Name}"));
        return schema;
    }

    private static void Describe(JsonObject schema, IEnumerable<string> ids)
    {
        if (ids.SelectMany(id => Summaries[id]).FirstOrDefault() is { } summary)
        {
            var text = string.Concat(
                summary
                    .Nodes()
                    .Select(node => node is XElement code ? $"`{code.Value}`" : ((XText)node).Value)
            );
            schema["description"] = string.Join(
                ' ',
                text.Trim().Split('\n', StringSplitOptions.TrimEntries)
            );
        }
    }
}
