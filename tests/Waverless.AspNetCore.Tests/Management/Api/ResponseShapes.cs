using System.Text.Json;
using System.Text.RegularExpressions;
using Json.Schema;

namespace Waverless.AspNetCore.Management.Api;

/// <summary>Validates responses against the API description, including all properties.</summary>
internal sealed partial class ResponseShapes
{
    private readonly ApiSchemas _shapes = new(ApiDescription.Instance, isStrict: true);

    /// <summary>Operations whose responses were validated.</summary>
    public HashSet<string> Seen { get; } = new(StringComparer.Ordinal);

    /// <summary>Finds the operation for a request.</summary>
    public static ApiOperation Find(string method, string path) =>
        ApiDescription
            .Instance.Operations.Where(operation =>
                operation.Method == method
                && Regex.IsMatch(
                    path.Split('?')[0],
                    $"^{Segment().Replace(operation.Path, "[^/]+")}$"
                )
            )
            .MinBy(operation => operation.Path.Count(character => character == '{'))!;

    public void Check(ApiOperation operation, string response)
    {
        var shape = _shapes.Of(operation.Answer);
        shape["$defs"] = _shapes.Named.DeepClone();
        var schema = JsonSchema.FromText(
            shape
                .ToJsonString()
                .Replace("#/components/schemas/", "#/$defs/", StringComparison.Ordinal)
        );
        using var json = JsonDocument.Parse(response);
        var found = schema.Evaluate(
            json.RootElement,
            new EvaluationOptions
            {
                OutputFormat = OutputFormat.List,
                RequireFormatValidation = true,
            }
        );
        var wrong = found
            .Details?.Where(detail => detail.Errors is { Count: > 0 })
            .Select(detail =>
                $"{detail.InstanceLocation}: {string.Join(", ", detail.Errors!.Values)}"
            );
        Assert.True(found.IsValid, $"{operation}: {string.Join("\n", wrong ?? [])}\n{response}");
        Seen.Add(operation.ToString());
    }

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Segment();
}
