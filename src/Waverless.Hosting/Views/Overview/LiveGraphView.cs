using System.Text.Json;
using Waverless.Apps;
using Waverless.Cluster.Views;
using Waverless.Events;
using Waverless.Hosting.Api;
using Waverless.Nodes;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Warming;
using Waverless.Splitting;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>graph/live</c>: statistics of the functions, and how often functions trigger each other.
/// The dashboard polls this view, so functions and edges without activity are left out.
/// </summary>
internal sealed class LiveGraphView(Node node, TimeProvider time)
    : MergedView<GraphReport, GraphLive>("graph/live")
{
    private readonly Lock _lock = new();
    private ulong _version;
    private List<(FunctionAddress From, FunctionAddress To)> _edges = [];

    protected override ValueTask<ViewResult<GraphReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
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
        var functions =
            from app in catalog.Apps.Values
            from function in app.Functions.Values
            let minute = node.Runs.Window([function.Address])
            where minute.Sum.Invocations > 0
            select new FunctionLoadReport(function.Address.ToString(), minute.ToReport());
        var edges = EdgesOf(catalog)
            .Select(edge =>
                LoadOf(catalog, edge.From, edge.To, waiting.GetValueOrDefault(edge.To))
            );
        var warmed = Array.ConvertAll(node.Warming.Keeper.Reports(), Describe);
        return new(
            new GraphReport(
                [.. functions],
                [.. edges.OfType<EdgeLoadInfo>()],
                warmed,
                CallsOf(catalog)
            )
        );
    }

    protected override GraphLive Merge(Reports<GraphReport> reports, ViewQuery query)
    {
        var functions = reports
            .SelectMany(report => report.Functions)
            .GroupBy(one => one.Function, one => one.Runs)
            .OrderBy(same => same.Key, StringComparer.Ordinal)
            .Select(same => new FunctionLoadInfo(same.Key).WithSum(same));
        var edges = reports
            .SelectMany(report => report.Edges)
            .GroupBy(edge => (edge.From, edge.To))
            .Select(same => new EdgeLoadInfo(
                same.Key.From,
                same.Key.To,
                same.Sum(edge => edge.RatePerSecond),
                same.Sum(edge => edge.Failures),
                same.Sum(edge => edge.Backlog),
                same.Max(edge => edge.LagMs)
            ));
        var warmed = reports
            .SelectMany(report => report.Warmed ?? [])
            .OrderByDescending(one => one.Time.Text, StringComparer.Ordinal);
        var calls = reports
            .SelectMany(report => report.Calls ?? [])
            .GroupBy(call => (call.From, call.To), call => call.RatePerSecond)
            .Select(same => new CallLoadInfo(same.Key.From, same.Key.To, same.Sum()))
            .OrderBy(call => $"{call.From} {call.To}", StringComparer.Ordinal);
        return new([.. functions], [.. edges], [.. warmed], [.. calls]);
    }

    /// <summary>Returns the calls that runs on this node have made. </summary>
    private CallLoadInfo[] CallsOf(CatalogSnapshot catalog)
    {
        var functions = catalog.Apps.Values.SelectMany(app => app.Functions.Values);
        var calls = (
            from function in functions
            from edge in function.Profile?.Edges.ToArray() ?? []
            where edge.IsCall
            select (From: function.Address, edge.Target)
        ).ToList();
        if (calls.Count == 0)
        {
            return [];
        }

        var targets = functions.ToLookup(
            one => FunctionStatisticsTable.HashOf(one.Address),
            one => one.Address
        );
        return
        [
            .. from call in calls
            from to in targets[call.Target]
            select new CallLoadInfo($"{call.From}", $"{to}", RateOf(catalog, call.From, to)),
        ];
    }

    private WarmedInfo Describe(WarmReport report) =>
        new(
            report.App,
            report.Call is { Function.App: not null } call ? call.Function.ToString() : null,
            node.Id.Value,
            JsonNamingPolicy.CamelCase.ConvertName(
                $"{report.Call?.Reason ?? WarmReason.IdleTimes}"
            ),
            report.Call?.Cause?.ToString(),
            report.Call?.Instances ?? 1,
            report.Time,
            JsonNamingPolicy.CamelCase.ConvertName($"{report.Outcome}")
        );

    /// <summary>Returns the load of an edge. Null if the edge has no activity.</summary>
    private EdgeLoadInfo? LoadOf(
        CatalogSnapshot catalog,
        FunctionAddress from,
        FunctionAddress to,
        PendingBacklog waiting
    )
    {
        var rate = EventRateOf(catalog, from, to);
        var failures = node.Runs.Window([to]).Sum.Failures;
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var lag = waiting.OldestMs == 0 ? 0 : Math.Max(0, now - waiting.OldestMs);
        return rate == 0 && failures == 0 && waiting.Events == 0
            ? null
            : new(from.ToString(), to.ToString(), rate, failures, waiting.Events, lag);
    }

    /// <summary>Returns the rate of an edge. Built-in functions start those that split or gather.</summary>
    private double EventRateOf(CatalogSnapshot catalog, FunctionAddress from, FunctionAddress to) =>
        catalog.Apps.GetValueOrDefault(to.App)?.Manifest.Find(to.Function) switch
        {
            { Gather: not null } => Math.Round(node.Runs.Window([to]).RatePerSecond, 3),
            { Split.Key: not null } => RateOf(
                catalog,
                from,
                new(to.App, SplitKeys.SplitterOf(to.Function))
            ),
            _ => RateOf(catalog, from, to),
        };

    private double RateOf(CatalogSnapshot catalog, FunctionAddress from, FunctionAddress to)
    {
        var perRun =
            catalog.TryFind(from.App, from.Function, out var function)
            && function.Profile is { } profile
            && profile[Measure.Run].All.Total is > 0 and var runs
                ? TriggerCount(profile, to) / runs
                : 0;
        return Math.Round(node.Runs.Window([from]).RatePerSecond * perRun, 3);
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
                        .Concat(graph.Gathers)
                        .Distinct(),
                ];
                _version = catalog.Version;
            }

            return _edges;
        }
    }
}
