using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>View <c>apps</c>: the deployed apps with their statistics.</summary>
internal sealed class AppsView(Node node, AppVersions versions) : INodeView
{
    private static readonly MergedNames Merged = new("apps", "app");

    public string Name => "apps";

    public IViewMerge? Merge => Merged;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return new(refused);
        }

        var text = query["text"];
        var apps = node.Catalog.Current.Apps.Values.Where(app =>
            text is null || app.Manifest.Name.Contains(text, StringComparison.OrdinalIgnoreCase)
        );
        return new(
            ViewResponse.Of(json =>
                page.Write(
                    json,
                    "apps",
                    apps,
                    app => app.Manifest.Name,
                    app =>
                    {
                        AppJson.Write(json, app, node, versions.DeployedAt(app));
                        json.WriteNumber("functions", app.Functions.Count);
                    }
                )
            )
        );
    }
}
