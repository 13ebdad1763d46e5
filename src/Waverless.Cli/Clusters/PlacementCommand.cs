using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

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
                var response = await run.Node.GetAsync<PlacementInfo>(
                    "cluster/placement",
                    query,
                    ct
                );
                run.Output.PrintResponse(response, TableOf);
                if (response.Value.Due is > 0 and var due)
                {
                    run.Output.Note($"{due} shards are still being moved.");
                }
            }
        );

    private static TextTable TableOf(PlacementInfo response)
    {
        var table = new TextTable(">Node", ">Shards", "Partitions");
        foreach (var node in response.Nodes)
        {
            table.Add(
                new($"{node.Node}", Tone.Strong),
                Units.Count(node.Shards),
                string.Join(
                    ", ",
                    node.Partitions.GroupBy(one => one.App, one => one.Partition)
                        .Select(app => $"{app.Key} {string.Join(' ', app)}")
                )
            );
        }

        return table;
    }
}
