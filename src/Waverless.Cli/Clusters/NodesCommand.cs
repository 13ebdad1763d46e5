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
                if (
                    !run.Output.IsJson
                    && ConnectionsOf(response.Value.Nodes) is { Rows.Count: > 0 } table
                )
                {
                    run.Output.Line();
                    run.Output.Table(table);
                }
            }
        );

    private static TextTable ConnectionsOf(NodeInfo[] nodes)
    {
        var table = new TextTable(">From", "To", "Protocol", "Reason");
        foreach (var node in nodes)
        {
            foreach (
                var peers in (node.Connections ?? []).GroupBy(peer => (peer.Protocol, peer.Text))
            )
            {
                table.Add(
                    new($"{node.Node}", Tone.Strong),
                    string.Join(",", peers.Select(peer => peer.Node)),
                    peers.Key.Protocol,
                    peers.Key.Text
                );
            }
        }

        return table;
    }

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
