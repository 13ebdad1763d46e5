using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Clusters;

/// <summary><c>waverless placement</c>: shows which node owns which partitions.</summary>
internal static class PlacementCommand
{
    public static Command Create() =>
        new ToolCommand(
            "placement",
            "Shows which node owns which partitions",
            "waverless placement --app shop"
        )
        {
            ScopeOptions.App,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(("app", run.Get(ScopeOptions.App)));
                var answer = await run.Node.GetAsync("cluster/placement", query, ct);
                run.Output.PrintResponse(answer, () => TableOf(answer));
                if (answer.Number("due") is > 0 and var due)
                {
                    run.Output.Note($"{due} shards are still being moved.");
                }
            }
        );

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable(">Node", ">Shards", "Partitions");
        foreach (var node in answer.List("nodes"))
        {
            table.Add(
                new(node.Text("node"), Tone.Strong),
                Units.Count(node.Number("shards")),
                string.Join(
                    ", ",
                    node.List("partitions")
                        .GroupBy(one => one.Text("app"), one => one.Text("partition"))
                        .Select(app => $"{app.Key} {string.Join(' ', app)}")
                )
            );
        }

        return table;
    }
}
