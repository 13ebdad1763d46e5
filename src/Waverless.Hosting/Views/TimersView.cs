using System.Text.Json;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>View <c>timers</c>: timers and delayed messages, the next due first.</summary>
internal sealed class TimersView(Node node) : INodeView
{
    /// <summary>
    /// Maximum number of items to read from each partition. The limit applies separately to the
    /// timers and to each function's delayed messages.
    /// </summary>
    public const int ScannedMax = 1_000;

    private const string Id = "id";

    private static readonly MergedList Merged = new("timers", Id, isDescending: false);

    public string Name => "timers";

    public IViewMerge? Merge => Merged;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return refused;
        }

        var wanted = query["app"];
        var found = new List<Upcoming>();
        foreach (var app in node.Catalog.Current.Apps.Values.Select(app => app.Manifest))
        {
            for (var i = 0; i < app.Partitions && (wanted is null || app.Name == wanted); i++)
            {
                var partition = new PartitionId(app.Name, i);
                if (node.Cluster?.Homes.IsServed(partition) != false)
                {
                    await AddTimersAsync(found, partition, ct);
                    await AddMessagesAsync(found, partition, ct);
                }
            }
        }

        return ViewResponse.Of(json =>
            page.Write(json, "timers", found, one => one.Id, one => Write(json, one))
        );
    }

    private async Task AddTimersAsync(
        List<Upcoming> found,
        PartitionId partition,
        CancellationToken ct
    )
    {
        var timers = node.Timers(partition.App);
        foreach (var state in await timers.ListAsync(null, ScannedMax, partition.Number, ct))
        {
            found.Add(
                new Upcoming(
                    partition,
                    state.Timer.Function,
                    state.Next,
                    state.IsDeclared ? "manifest" : "code"
                )
                {
                    Name = state.IsDeclared ? null : state.Timer.Name,
                    Schedule = state.Timer.When.ToString(),
                }
            );
        }
    }

    private async Task AddMessagesAsync(
        List<Upcoming> found,
        PartitionId partition,
        CancellationToken ct
    )
    {
        var engine = node.Engine;
        foreach (
            var function in await engine.ReadEventFunctionsAsync(partition, EventState.Delayed, ct)
        )
        {
            var query = new EventQuery(function, EventState.Delayed);
            foreach (
                var message in await engine.ReadEventsAsync(
                    partition,
                    query,
                    default,
                    ScannedMax,
                    ct
                )
            )
            {
                var position = message.Position;
                found.Add(
                    new Upcoming(
                        partition,
                        function,
                        DateTimeOffset.FromUnixTimeMilliseconds(position.DueMs),
                        "message"
                    )
                    {
                        Name = $"{position.Revision}.{position.Ordinal}",
                    }
                );
            }
        }
    }

    private static void Write(Utf8JsonWriter json, Upcoming one)
    {
        json.WriteString(Id, one.Id);
        json.WriteString("app", one.Partition.App);
        json.WriteNumber("partition", one.Partition.Number);
        json.WriteString(
            "function",
            new FunctionAddress(one.Partition.App, one.Function).ToString()
        );
        if (one.Name is { } name)
        {
            json.WriteString("name", name);
        }

        if (one.Schedule is { } schedule)
        {
            json.WriteString("schedule", schedule);
        }

        json.WriteString("next", NodeDetails.Utc(one.Next));
        json.WriteString("kind", one.Kind);
    }

    private sealed record Upcoming(
        PartitionId Partition,
        string Function,
        DateTimeOffset Next,
        string Kind
    )
    {
        public string? Name { get; init; }

        public string? Schedule { get; init; }

        /// <summary>Unique id. Ids sort by due time.</summary>
        public string Id => $"{NodeDetails.Utc(Next)}/{Partition}/{Function}/{Kind}/{Name}";
    }
}
