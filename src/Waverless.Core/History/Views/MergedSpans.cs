using System.Text.Json;
using Waverless.Cluster;
using Waverless.Views;

namespace Waverless.History;

/// <summary>
/// Merges the spans of a trace from several nodes. Makes start times relative to the first span, and
/// links each span to its parent across nodes.
/// </summary>
internal sealed class MergedSpans : IViewMerge
{
    public const string Start = "startMs";
    public const string Parent = "parentId";

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        var spans = answers
            .SelectMany(answer => answer.Answer.GetProperty("spans").EnumerateArray())
            .Select(span => (Span: span, Started: span.GetProperty("started").GetDateTimeOffset()))
            .OrderBy(item => item.Started)
            .ToList();
        var ids = spans.ToLookup(item => Text(item.Span, "span"), item => Text(item.Span, "id"));
        json.WriteString("trace", query["id"]);
        json.WriteStartArray("spans");
        foreach (var (span, started) in spans)
        {
            json.WriteStartObject();
            foreach (var member in span.EnumerateObject())
            {
                if (member.Name is not (Start or Parent))
                {
                    member.WriteTo(json);
                }
            }

            json.WriteNumber(Start, (started - spans[0].Started).TotalMilliseconds);
            if (Text(span, "parent") is { } parent && ids[parent].FirstOrDefault() is { } id)
            {
                json.WriteString(Parent, id);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static string? Text(JsonElement span, string name) =>
        span.TryGetProperty(name, out var text) ? text.GetString() : null;
}
