using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Clusters;

/// <summary><c>waverless nodes</c>: lists the nodes and their load.</summary>
internal static class NodesCommand
{
    public static Command Create() =>
        new ToolCommand(
            "nodes",
            "Lists the nodes with their state, roles, load and memory",
            "waverless nodes"
        ).WithAction(
            async (run, ct) =>
            {
                var answer = await run.Node.GetAsync("nodes", QueryText.None, ct);
                run.Output.PrintResponse(answer, () => TableOf(answer));
            }
        );

    public static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable(
            ">Node",
            "State",
            "Roles",
            "Version",
            ">CPU",
            ">Memory",
            ">Active",
            ">Queued",
            ">Warm",
            "HTTP"
        );
        foreach (var node in answer.List("nodes"))
        {
            var load = node.Member("load") ?? default;
            table.Add(
                new(node.Text("node"), Tone.Strong),
                Phrases.State(node.Text("state")),
                string.Join(",", node.List("roles").Select(role => role.ToString())),
                node.Text("version"),
                Units.Percent(node.Number("cpu")),
                Units.Bytes(node.Number("memoryBytes")),
                load.Text("active"),
                load.Text("queued"),
                node.Text("warmInstances"),
                node.Text("http")
            );
        }

        return table;
    }
}
