using System.Text.Json;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Nodes;
using Waverless.Scheduling.Characters;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>graph/live</c>: statistics of the functions, and how often functions trigger each other.
/// The dashboard polls this view, so functions and edges without activity are left out.
/// </summary>
internal sealed class LiveGraphView(Node node, TimeProvider time) : INodeView
{
    private readonly Lock _lock = new();
    private ulong _version;
    private List<(FunctionAddress From, FunctionAddress To)> _edges = [];

    public string Name => "graph/live";

    public IViewMerge? Merge => MergedGraph.Instance;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var catalog = node.Catalog.Current;
        var waiting = node
            .Events.Inboxes.SelectMany(inbox =>
                inbox.Lanes.Select(lane =>
                    (Function: new FunctionAddress(inbox.Id.App, lane.Function), lane.Counts())
                )
            )
            .GroupBy(lane => lane.Function, lane => lane.Item2)
            .ToDictionary(lane => lane.Key, lane => PendingBacklog.Of(lane));
        return new(
            ViewResponse.Of(json =>
            {
                WriteFunctions(json, catalog);
                json.WriteStartArray(MergedGraph.Edges);
                foreach (var (from, to) in EdgesOf(catalog))
                {
                    Write(json, catalog, from, to, waiting.GetValueOrDefault(to));
                }

                json.WriteEndArray();
            })
        );
    }

    private void WriteFunctions(Utf8JsonWriter json, CatalogSnapshot catalog)
    {
        json.WriteStartArray("functions");
        foreach (var app in catalog.Apps.Values)
        {
            foreach (var function in app.Functions.Values)
            {
                var minute = node.Runs.Window([function.Address]);
                if (minute.Sum.Invocations > 0)
                {
                    json.WriteStartObject();
                    json.WriteString("function", function.Address.ToString());
                    RunsJson.Write(json, MergedObject.Runs, minute);
                    json.WriteEndObject();
                }
            }
        }

        json.WriteEndArray();
    }

    private void Write(
        Utf8JsonWriter json,
        CatalogSnapshot catalog,
        FunctionAddress from,
        FunctionAddress to,
        PendingBacklog waiting
    )
    {
        var perRun =
            catalog.TryFind(from.App, from.Function, out var function)
            && function.Profile is { } profile
            && profile[Measure.Run].All.Total is > 0 and var runs
                ? TriggerCount(profile, to) / runs
                : 0;
        var rate = Math.Round(node.Runs.Window([from]).RatePerSecond * perRun, 3);
        var failures = node.Runs.Window([to]).Sum.Failures;
        if (rate == 0 && failures == 0 && waiting.Events == 0)
        {
            return;
        }

        json.WriteStartObject();
        json.WriteString("from", from.ToString());
        json.WriteString("to", to.ToString());
        json.WriteNumber(MergedGraph.Rate, rate);
        json.WriteNumber(MergedGraph.Failures, failures);
        json.WriteNumber(MergedGraph.Backlog, waiting.Events);
        json.WriteNumber(
            MergedGraph.Lag,
            waiting.OldestMs == 0
                ? 0
                : Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - waiting.OldestMs)
        );
        json.WriteEndObject();
    }

    private static float TriggerCount(FunctionProfile profile, FunctionAddress to)
    {
        var target = FunctionStatisticsTable.HashOf(to);
        foreach (var edge in profile.Edges)
        {
            if (edge.Target == target)
            {
                return edge.Delay.All.Total;
            }
        }

        return 0;
    }

    /// <summary>Events that are waiting for a function.</summary>
    /// <param name="Events">Number of waiting events.</param>
    /// <param name="OldestMs">
    /// Time since which the oldest event has been waiting, in Unix milliseconds. 0 if none is
    /// waiting.
    /// </param>
    private readonly record struct PendingBacklog(int Events, long OldestMs)
    {
        public static PendingBacklog Of(IEnumerable<LaneCounts> lanes)
        {
            var all = lanes.ToList();
            return new PendingBacklog(
                all.Sum(lane => lane.Ready + lane.Postponed),
                all.Where(lane => lane.OldestMs > 0)
                    .Select(lane => lane.OldestMs)
                    .DefaultIfEmpty()
                    .Min()
            );
        }
    }

    /// <summary>
    /// Returns the edges of the graph. They are computed once per version of the catalog.
    /// </summary>
    private List<(FunctionAddress From, FunctionAddress To)> EdgesOf(CatalogSnapshot catalog)
    {
        lock (_lock)
        {
            if (_version != catalog.Version)
            {
                var graph = FunctionGraph.Build(catalog.Apps.Values.Select(app => app.Manifest));
                _edges =
                [
                    .. graph
                        .Edges.Select(edge => (edge.From, edge.To))
                        .Concat(graph.Messages.Select(message => (message.From, message.To)))
                        .Distinct(),
                ];
                _version = catalog.Version;
            }

            return _edges;
        }
    }
}
