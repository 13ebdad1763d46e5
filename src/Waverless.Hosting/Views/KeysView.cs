using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Maintenance;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>View <c>kv</c>: number and size of the keys of each app.</summary>
internal sealed class KeysView(Node node, IStoreMaintenance maintenance)
    : MergedView<KvAppList, KvAppList>("kv", isPaged: true)
{
    public override bool CoversPartitions => true;

    protected override async ValueTask<ViewResult<KvAppList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var statistics = await maintenance.GetStatisticsAsync(ct);
        var kept = statistics
            .Partitions.Where(one => node.Cluster?.Owners.IsServed(one.Id) != false)
            .ToLookup(one => one.Id.App, one => one.Keys);
        var all = node.Catalog.Current.Apps.Values.Select(app => new KvAppInfo(
            app.Manifest.Name,
            app.Partitions.Count,
            kept[app.Manifest.Name].Sum(keys => keys.Count),
            kept[app.Manifest.Name].Sum(keys => keys.Bytes)
        ));
        var (page, next) = ViewPage.Of(query).Take(all, app => app.App);
        return new KvAppList(page, next);
    }

    protected override KvAppList Merge(Reports<KvAppList> reports, ViewQuery query)
    {
        var all = reports
            .SelectMany(report => report.Apps)
            .GroupBy(app => app.App)
            .Select(same => new KvAppInfo(
                same.Key,
                same.First().Partitions,
                same.Sum(app => app.Keys),
                same.Sum(app => app.Bytes)
            ));
        var (page, next) = reports.Page(query, all, app => app.App);
        return new(page, next);
    }
}
