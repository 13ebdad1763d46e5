using System.Text.Json;
using Waverless.History;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>View <c>timers</c>: timers and delayed messages, the next due first.</summary>
internal sealed class TimersView(Node node) : INodeView
{
    private const string Id = "id";

    private static readonly MergedList Merged = new("timers", Id, isDescending: false);

    private readonly LastFirings _firings = new(node.History);

    public string Name => "timers";

    public IViewMerge? Merge => Merged;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return refused;
        }

        if (query["kind"] is { } kind && !UpcomingRun.Kinds.Contains(kind))
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"'kind' is '{kind}'; expected one of: {string.Join(", ", UpcomingRun.Kinds)}."
            );
        }

        var found = await new UpcomingSearch(node, query, page).RunAsync(ct);
        await _firings.UpdateAsync();
        return ViewResponse.Of(json =>
            page.Write(json, "timers", found, one => one.Id, one => Write(json, one))
        );
    }

    private void Write(Utf8JsonWriter json, UpcomingRun one)
    {
        json.WriteString(Id, one.Id);
        json.WriteString("app", one.Partition.App);
        json.WriteNumber("partition", one.Partition.Number);
        json.WriteString("function", one.Address.ToString());
        json.WriteIfAny("name", one.Name);
        json.WriteIfAny("schedule", one.Schedule);
        json.WriteString("next", NodeDetails.Utc(one.Next));
        json.WriteString("kind", one.Kind);
        if (
            one.Schedule is not null
            && _firings.Find(one.Partition, one.Function, one.Name ?? one.Function) is { } last
        )
        {
            var started = DateTimeOffset.UnixEpoch.AddMicroseconds(last.StartedMicros);
            json.WriteStartObject("last");
            json.WriteString("invocation", last.Id.ToString());
            json.WriteString("started", NodeDetails.Utc(started));
            json.WriteString("outcome", HistoryNames.Of(last.Outcome));
            json.WriteEndObject();
        }
    }
}
