using System.Text.Json;
using Waverless.Apps;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>Writes an app's version, its runtime and its statistics on this node.</summary>
internal static class AppJson
{
    public static void Write(
        Utf8JsonWriter json,
        DeployedApp app,
        Node node,
        DateTimeOffset? deployed
    )
    {
        var name = app.Manifest.Name;
        json.WriteString("app", name);
        json.WriteString("version", app.Version.Hash);
        if (deployed is { } when)
        {
            json.WriteString("deployed", NodeDetails.Utc(when));
        }

        json.WriteString("runtime", node.Deployer.RuntimeOf(app.Version.Package));
        RunsJson.Write(
            json,
            MergedObject.Runs,
            node.Runs.Window(app.Functions.Values.Select(function => function.Address))
        );
        json.WriteNumber("backlog", node.Backlog.Of(name));
        json.WriteNumber(
            "deadLetters",
            node.Events.Keeper.Index.Depths().Where(depth => depth.App == name).Sum(d => d.Count)
        );
    }
}
