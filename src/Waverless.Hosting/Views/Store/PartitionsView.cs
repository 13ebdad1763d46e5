using Waverless.Apps;
using Waverless.Cluster.Routing;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>View <c>partitions</c>: the size and the load of the partitions of the deployed apps.</summary>
/// <remarks>A node also reports the partitions of other nodes whose invocations it has run.</remarks>
internal sealed class PartitionsView(Node node)
    : MergedView<PartitionList, PartitionList>("partitions", isPaged: true)
{
    protected override ValueTask<ViewResult<PartitionList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var name = query["app"];
        var text = query["text"] ?? "";
        var partitions =
            from app in node.Catalog.Current.Apps.Values
            where name is null || app.Manifest.Name == name
            where app.Manifest.Name.Contains(text, StringComparison.OrdinalIgnoreCase)
            from number in Enumerable.Range(0, app.Partitions.Count)
            let id = app.Partitions.IdOf(number)
            where IsLocal(id) || app.Loads.Read(number).Rate > 0
            select (App: app, Id: id);
        var (page, next) = ViewPage.Of(query).Take(partitions, one => IdOf(one.Id));
        var waiting = node.Events.Inboxes.ToLookup(inbox => IdOf(inbox.Id));
        var described = page.Select(one =>
            Describe(
                one.App,
                one.Id,
                waiting[IdOf(one.Id)]
                    .SelectMany(inbox => inbox.Lanes, (_, lane) => lane.Counts())
                    .Sum(lane => (long)lane.Ready + lane.Postponed)
            )
        );
        return new(new PartitionList([.. described], next));
    }

    protected override PartitionList Merge(Reports<PartitionList> reports, ViewQuery query)
    {
        var all =
            from one in reports.SelectMany(report => report.Partitions)
            group one by (one.Id, one.App, one.Partition) into same
            select new PartitionLoadInfo(
                same.Key.Id,
                same.Key.App,
                same.Key.Partition,
                same.Max(one => one.Node),
                same.Max(one => one.Bytes),
                same.Sum(one => one.Waiting),
                Math.Round(same.Sum(one => one.RatePerSecond), 3),
                Math.Round(same.Sum(one => one.Running), 3)
            );
        var (page, next) = reports.Page(query, all, one => one.Id);
        return new(page, next);
    }

    private static string IdOf(PartitionId partition) => $"{partition.App}#{partition.Number:D3}";

    private bool IsLocal(PartitionId partition) => node.Connection?.IsLocal(partition) ?? true;

    private PartitionLoadInfo Describe(DeployedApp app, PartitionId id, long waiting)
    {
        var isLocal = IsLocal(id);
        var store = (node.Engine as RoutedEngine)?.Inner ?? node.Engine;
        var (rate, running) = app.Loads.Read(id.Number);
        return new(
            IdOf(id),
            id.App,
            id.Number,
            isLocal ? node.Id.Value : null,
            isLocal ? store.As<IPartitionTransfer>()?.EstimateBytes(id) : null,
            waiting,
            rate,
            running
        );
    }
}
