using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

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
                var response = await run.Node.GetAsync<NodesInfo>("nodes", QueryText.None, ct);
                run.Output.PrintResponse(response, list => TableOf(list.Nodes));
            }
        );

    public static TextTable TableOf(NodeInfo[] nodes)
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
        foreach (var node in nodes)
        {
            table.Add(
                new($"{node.Node}", Tone.Strong),
                Phrases.State(node.State),
                string.Join(",", node.Roles),
                node.Version,
                Units.Percent(node.Cpu),
                Units.Bytes(node.MemoryBytes),
                $"{node.Load?.Active}",
                $"{node.Load?.Queued}",
                $"{node.WarmInstances}",
                node.Http
            );
        }

        return table;
    }
}
