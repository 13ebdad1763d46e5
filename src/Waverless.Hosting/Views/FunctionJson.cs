using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Scheduling.Characters;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>Writes a function's declaration and its statistics on this node.</summary>
internal static class FunctionJson
{
    public static void Write(Utf8JsonWriter json, DeployedFunction function, Node node)
    {
        var manifest = function.Manifest;
        json.WriteString("function", function.Address.ToString());
        WriteTriggers(json, function);
        WriteKeys(json, manifest);
        json.WriteString("commit", ToSnakeCase(function.Commit));
        json.WriteString("isolation", ToSnakeCase(manifest.Isolation));
        json.WriteString("instance", ToSnakeCase(manifest.Instance));
        json.WriteNumber("timeoutMs", manifest.Limits.Timeout.TotalMilliseconds);
        json.WriteNumber("memoryBytes", manifest.Limits.Memory);
        json.WriteNumber("concurrency", manifest.Limits.Concurrency);
        json.WriteNumber("queue", manifest.Limits.Queue);
        RunsJson.Write(json, "lastMinute", node.Runs.Window([function.Address]));
        RunsJson.Write(json, "total", node.Runs.Total(function.Address));
        if (function.Character is { RunMs: > 0 } character)
        {
            json.WriteStartObject("character");
            json.WriteNumber("runMs", Math.Round(character.RunMs, 3));
            json.WriteNumber("coldStartMs", Math.Round(character.ColdStartMs, 3));
            json.WriteBoolean("isLong", function.Statistics.IsLong);
            json.WriteEndObject();
        }
    }

    private static void WriteTriggers(Utf8JsonWriter json, DeployedFunction function)
    {
        json.WriteStartArray("http");
        foreach (var http in function.Manifest.Http)
        {
            json.WriteStartObject();
            json.WriteString("method", http.Method);
            json.WriteString("call", ToSnakeCase(http.Call));
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteBoolean("rpc", function.Manifest.Rpc);
        json.WriteStartArray("triggers");
        foreach (var start in GraphStart.Of(function.Address, function.Manifest))
        {
            if (start.Kind is not (GraphStartKind.Http or GraphStartKind.Rpc))
            {
                json.WriteStartObject();
                json.WriteString("kind", GraphJson.NameOf(start.Kind));
                json.WriteString("on", start.On ?? function.Address.ToString());
                json.WriteEndObject();
            }
        }

        json.WriteEndArray();
    }

    private static void WriteKeys(Utf8JsonWriter json, FunctionManifest function)
    {
        json.WriteStartArray("keys");
        foreach (var grant in function.Kvs)
        {
            json.WriteStartObject();
            json.WriteString("pattern", grant.Pattern.Text);
            json.WriteStartArray("operations");
            foreach (var operation in Enum.GetValues<KeyOperations>())
            {
                if (operation != KeyOperations.None && grant.Operations.HasFlag(operation))
                {
                    json.WriteStringValue(ToSnakeCase(operation));
                }
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static string ToSnakeCase<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());
}
