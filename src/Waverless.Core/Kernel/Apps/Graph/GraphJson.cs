using System.Collections.Immutable;
using System.Text.Json;

namespace Waverless.Apps;

/// <summary>Writes a <see cref="FunctionGraph"/> as JSON.</summary>
internal static class GraphJson
{
    public static void Write(
        Utf8JsonWriter json,
        FunctionGraph graph,
        IEnumerable<GraphStart> sources,
        IReadOnlyList<(FunctionAddress Function, string Name)> sinks,
        ImmutableArray<FunctionAddress> workflows
    )
    {
        json.WriteStartObject();
        json.WritePropertyName("functions");
        WriteNames(json, graph.Functions);
        json.WriteStartArray("starts");
        foreach (var start in graph.Starts.Concat(sources))
        {
            Write(json, start);
        }

        json.WriteEndArray();
        json.WriteStartArray("edges");
        foreach (var edge in graph.Edges)
        {
            Write(json, edge);
        }

        json.WriteEndArray();
        json.WritePropertyName("messages");
        WritePairs(json, graph.Messages.Select(message => (message.From, message.To)));
        json.WriteStartArray("cycles");
        foreach (var cycle in graph.Cycles)
        {
            WriteNames(json, cycle);
        }

        json.WriteEndArray();
        if (!workflows.IsEmpty)
        {
            json.WritePropertyName("workflows");
            WriteNames(json, workflows);
        }

        if (!graph.Splits.IsEmpty)
        {
            json.WritePropertyName("splits");
            WriteNames(json, graph.Splits);
            json.WritePropertyName("gathers");
            WritePairs(json, graph.Gathers);
        }

        if (sinks.Count > 0)
        {
            json.WriteStartArray("sinks");
            foreach (var (function, name) in sinks)
            {
                json.WriteStartObject();
                json.WriteString("function", function.ToString());
                json.WriteString("to", name);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, GraphStart start)
    {
        json.WriteStartObject();
        json.WriteString("function", start.Function.ToString());
        json.WriteString("kind", NameOf(start.Kind));
        if (start.On is not null)
        {
            json.WriteString("on", start.On);
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, GraphEdge edge)
    {
        json.WriteStartObject();
        json.WriteString("from", edge.From.ToString());
        json.WriteString("change", edge.Change.Text);
        json.WriteString("to", edge.To.ToString());
        json.WriteString("trigger", edge.Trigger.Text);
        json.WriteString("kind", NameOf(GraphStart.KindOf(edge.Kind)));
        json.WriteEndObject();
    }

    private static void WritePairs(
        Utf8JsonWriter json,
        IEnumerable<(FunctionAddress From, FunctionAddress To)> pairs
    )
    {
        json.WriteStartArray();
        foreach (var (from, to) in pairs)
        {
            json.WriteStartObject();
            json.WriteString("from", from.ToString());
            json.WriteString("to", to.ToString());
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteNames(Utf8JsonWriter json, ImmutableArray<FunctionAddress> functions)
    {
        json.WriteStartArray();
        foreach (var function in functions)
        {
            json.WriteStringValue(function.ToString());
        }

        json.WriteEndArray();
    }

    /// <summary>Returns the name of a trigger kind, as used in manifests.</summary>
    public static string NameOf(GraphStartKind kind) =>
        kind switch
        {
            GraphStartKind.Http => "http",
            GraphStartKind.Rpc => "rpc",
            GraphStartKind.Set => "set",
            GraphStartKind.New => "new",
            GraphStartKind.Delete => "delete",
            GraphStartKind.Message => "message",
            GraphStartKind.DeadLetter => "dead_letter",
            GraphStartKind.AllKeys => "all",
            GraphStartKind.Source => "source",
            GraphStartKind.Tool => "tool",
            _ => "timer",
        };
}
