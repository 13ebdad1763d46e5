using Waverless.Cluster;
using Waverless.Maintenance;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>View <c>kv</c>: number and size of the keys of each app.</summary>
internal sealed class KeysView(Node node, IStoreMaintenance maintenance) : INodeView
{
    private static readonly MergedNames Merged = new("apps", "app");

    public string Name => "kv";

    public IViewMerge? Merge => Merged;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return refused;
        }

        var statistics = await maintenance.GetStatisticsAsync(ct);
        var kept = statistics
            .Partitions.Where(one => node.Cluster?.Homes.IsServed(one.Id) != false)
            .ToLookup(one => one.Id.App, one => one.Keys);
        return ViewResponse.Of(json =>
            page.Write(
                json,
                "apps",
                node.Catalog.Current.Apps.Values,
                app => app.Manifest.Name,
                app =>
                {
                    json.WriteString("app", app.Manifest.Name);
                    json.WriteNumber("partitions", app.Manifest.Partitions);
                    json.WriteNumber("keys", kept[app.Manifest.Name].Sum(keys => keys.Count));
                    json.WriteNumber("bytes", kept[app.Manifest.Name].Sum(keys => keys.Bytes));
                }
            )
        );
    }
}
