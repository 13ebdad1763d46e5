using System.Globalization;
using System.Text.Json;
using Waverless.Hosting.Logs;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>logs</c>: the latest log entries, oldest first. To follow the log, a client passes the
/// <c>position</c> of the previous response as <c>since</c> and receives the entries after it.
/// <c>since</c> can also be a time.
/// </summary>
internal sealed class LogsView(Node node, LogRing ring) : INodeView
{
    public string Name => "logs";

    public IViewMerge? Merge => MergedLogs.Instance;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return new(refused);
        }

        if (LogFilter.Read(query, out var problem) is not { } filter)
        {
            return new(ViewResponse.Error(ViewResponse.BadRequest, problem));
        }

        var since = MergedLogs.PositionOf(query["since"], node.Id.Value);
        var last = ring.Last;
        var lines = ring.After(since ?? 0).Where(filter.Matches).ToList();
        if (since is not null && lines.Count > page.Limit)
        {
            lines = lines[..page.Limit];
            last = lines[^1].Number;
        }

        return new(ViewResponse.Of(json => Write(json, lines.TakeLast(page.Limit), last)));
    }

    private void Write(Utf8JsonWriter json, IEnumerable<LogLine> lines, long last)
    {
        json.WriteStartArray(MergedLogs.Lines);
        foreach (var line in lines)
        {
            json.WriteStartObject();
            Write(json, line);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteNumber(MergedLogs.Last, last);
    }

    private void Write(Utf8JsonWriter json, LogLine line)
    {
        json.WriteString(MergedLogs.Time, NodeDetails.Utc(line.Time));
        json.WriteString("level", line.Level.ToString().ToLower(CultureInfo.InvariantCulture));
        if (LogFilter.WriterOf(line) is var (app, function))
        {
            json.WriteString("app", app);
            WriteIfAny(json, "function", function is null ? null : $"{app}/{function}");
        }

        if (line.Invocation is { } number)
        {
            json.WriteString(
                "invocation",
                node.Runner.History?.IdOf(number).ToString()
                    ?? number.ToString(CultureInfo.InvariantCulture)
            );
        }

        WriteIfAny(json, "trace", line.Trace);
        json.WriteString("category", line.Category);
        json.WriteString("text", line.Text);
        WriteIfAny(json, "exception", line.Exception);
    }

    private static void WriteIfAny(Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteString(name, text);
        }
    }
}
