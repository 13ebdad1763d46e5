using System.Text.Json;
using Waverless.Views;

namespace Waverless.History;

/// <summary>
/// A view of all stored invocations of a trace on all nodes, ordered by start time. Each entry
/// contains the id of the invocation that caused it, if that invocation is stored.
/// </summary>
internal sealed class TraceView(InvocationHistory? history) : INodeView
{
    public const string ViewName = "traces/detail";
    private const string Argument = "id";
    private const string List = "spans";

    public string Name => ViewName;

    public IViewMerge? Merge { get; } = new MergedSpans();

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var text = query[Argument] ?? "";
        if (TraceText.Parse(text) is not { } trace)
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"'{text}' is not a trace id; expected 32 hexadecimal digits."
            );
        }

        var filter = new HistoryFilter { Trace = trace, Limit = HistoryLimits.PageMax };
        var entries = history is null ? [] : (await history.ListAsync(filter)).Entries;
        return ViewResponse.Of(json =>
        {
            json.WriteString("trace", text);
            Write(json, entries);
        });
    }

    private static void Write(Utf8JsonWriter json, IReadOnlyList<HistoryEntry> entries)
    {
        json.WriteStartArray(List);
        var first = entries.Count == 0 ? 0 : entries.Min(entry => entry.StartedMicros);
        var bySpan = entries.ToLookup(entry => entry.Span);
        foreach (var entry in entries.OrderBy(entry => entry.StartedMicros))
        {
            json.WriteStartObject();
            HistoryJson.WriteMembers(json, entry);
            json.WriteNumber(MergedSpans.Start, (entry.StartedMicros - first) / 1e3);
            if (bySpan[entry.Trace.Span].FirstOrDefault() is { } parent)
            {
                json.WriteString(MergedSpans.Parent, parent.Id.ToString());
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
