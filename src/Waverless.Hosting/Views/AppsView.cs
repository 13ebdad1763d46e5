using System.Text;
using Waverless.Apps;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Nodes;
using Waverless.Wasm.Compiling;

namespace Waverless.Hosting.Views;

/// <summary>View <c>apps</c>: the deployed apps with their statistics.</summary>
internal sealed class AppsView(Node node, AppVersions versions, CompileQueue? compiler)
    : MergedView<AppsReport, AppList>("apps", isPaged: true)
{
    /// <summary>Describes an app on this node, without its manifest and versions.</summary>
    public static AppReport<T> Describe<T>(
        DeployedApp app,
        Node node,
        AppVersions versions,
        T functions
    )
        where T : notnull
    {
        var name = app.Manifest.Name;
        return new(
            name,
            app.Version.Hash,
            versions.DeployedAt(app),
            node.Deployer.RuntimeOf(app.Version.Package)!,
            node.Runs.Window(app.Functions.Values.Select(function => function.Address)).ToReport(),
            node.Backlog.Of(name),
            node.Events.Keeper.Index.Depths().Where(depth => depth.App == name).Sum(d => d.Count),
            Manifest: null,
            Versions: null,
            functions
        );
    }

    protected override ValueTask<ViewResult<AppsReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var text = query["text"];
        var all = node.Catalog.Current.Apps.Values.Where(app =>
            text is null || app.Manifest.Name.Contains(text, StringComparison.OrdinalIgnoreCase)
        );
        var (page, next) = ViewPage.Of(query).Take(all, app => app.Manifest.Name);
        var apps = page.Select(app => Describe(app, node, versions, app.Functions.Count));
        var compiling = compiler
            ?.List()
            .Select(one => new CompilationInfo(
                one.App,
                node.Id.Value,
                one.Bytes,
                one.Elapsed?.TotalMilliseconds,
                one.Progress
            ));
        return new(new AppsReport([.. apps], compiling?.ToArray(), next));
    }

    protected override AppList Merge(Reports<AppsReport> reports, ViewQuery query)
    {
        var all = reports.SelectMany(report => report.Apps).GroupBy(app => app.App);
        var (page, next) = reports.Page(query, all, same => same.Key);
        var compiling = reports.SelectMany(report => report.Compiling ?? []).ToArray();
        return new(
            [.. page.Select(same => Merge([.. same]))],
            compiling is [] ? null : compiling,
            next
        );
    }

    private static AppInfo Merge(AppReport<int>[] same) =>
        new AppInfo(
            same[0].App,
            same[0].Version,
            same.FirstOrDefault(app => app.Deployed is not null)?.Deployed,
            same[0].Runtime,
            same.Sum(app => app.Backlog),
            same.Sum(app => app.DeadLetters),
            same[0].Functions
        ).WithSum(same.Select(app => app.Runs));
}

/// <summary>View <c>apps/detail</c>: manifest, versions and functions of one app.</summary>
internal sealed class AppView(Node node, AppVersions versions)
    : MergedView<AppReport<FunctionInfo[]>, AppDetail>("apps/detail")
{
    protected override async ValueTask<ViewResult<AppReport<FunctionInfo[]>>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var name = query["id"] ?? "";
        if (!node.Catalog.Current.Apps.TryGetValue(name, out var app))
        {
            return ViewResponse.Error(ViewResponse.NotFound, $"There is no app '{name}'.");
        }

        var kept = await versions.ListAsync(name, ct);
        var functions = app.Functions.Values.Select(one => FunctionsView.Describe(one, node));
        return AppsView.Describe(app, node, versions, functions.ToArray()) with
        {
            Manifest = ManifestOf(app.Version.Package),
            Versions =
            [
                .. kept.Select(one => new VersionInfo(one.Hash, one.IsActive, one.Deployed)),
            ],
        };
    }

    protected override AppDetail Merge(
        Reports<AppReport<FunctionInfo[]>> reports,
        ViewQuery query
    ) =>
        new AppDetail(
            reports[0].App,
            reports[0].Version,
            reports.FirstOrDefault(app => app.Deployed is not null)?.Deployed,
            reports[0].Runtime,
            reports.Sum(app => app.Backlog),
            reports.Sum(app => app.DeadLetters),
            reports.FirstOrDefault(app => app.Manifest is not null)?.Manifest,
            reports[0].Versions ?? [],
            [.. FunctionsView.MergeByName(reports.SelectMany(app => app.Functions))]
        ).WithSum(reports.Select(app => app.Runs));

    private static string? ManifestOf(AppPackage package) =>
        package.Files.TryGetValue("app.yaml", out var text)
        || package.Files.TryGetValue("app.yml", out text)
            ? Encoding.UTF8.GetString(text.Span)
            : null;
}
