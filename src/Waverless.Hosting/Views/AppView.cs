using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>View <c>apps/detail</c>: manifest, versions and functions of one app.</summary>
internal sealed class AppView(Node node, AppVersions versions) : INodeView
{
    public string Name => "apps/detail";

    public IViewMerge? Merge => MergedWhole.Instance;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var name = query["id"] ?? "";
        if (!node.Catalog.Current.Apps.TryGetValue(name, out var app))
        {
            return ViewResponse.Error(ViewResponse.NotFound, $"There is no app '{name}'.");
        }

        var kept = await versions.ListAsync(name, ct);
        return ViewResponse.Of(json =>
        {
            AppJson.Write(json, app, node, versions.DeployedAt(app));
            if (ManifestOf(app.Version.Package) is { } manifest)
            {
                json.WriteString("manifest", manifest);
            }

            WriteVersions(json, kept);
            json.WriteStartArray("functions");
            foreach (var function in app.Functions.Values)
            {
                json.WriteStartObject();
                FunctionJson.Write(json, function, node);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        });
    }

    private static string? ManifestOf(AppPackage package) =>
        package.Files.TryGetValue("app.yaml", out var text)
        || package.Files.TryGetValue("app.yml", out text)
            ? Encoding.UTF8.GetString(text.Span)
            : null;

    private static void WriteVersions(Utf8JsonWriter json, IReadOnlyList<StoredVersion> versions)
    {
        json.WriteStartArray("versions");
        foreach (var version in versions)
        {
            json.WriteStartObject();
            json.WriteString("version", version.Hash);
            json.WriteBoolean("active", version.IsActive);
            if (version.Deployed is { } when)
            {
                json.WriteString("deployed", NodeDetails.Utc(when));
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
