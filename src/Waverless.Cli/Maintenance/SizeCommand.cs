using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Maintenance;

/// <summary><c>waverless size</c>: lists the sizes of a node's partitions.</summary>
internal static class SizeCommand
{
    public static Command Create() =>
        new ToolCommand(
            "size",
            "Lists the size of the keys, events and change log of a node's partitions",
            "waverless size"
        )
        {
            CheckCommand.Node,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(("node", run.Get(CheckCommand.Node)));
                var response = await run.Node.GetAsync<StoreInfo>("statistics", query, ct);
                run.Output.PrintResponse(response, TableOf);
            }
        );

    private static TextTable TableOf(StoreInfo store)
    {
        var table = new TextTable(
            "App",
            ">Partition",
            ">Keys",
            ">Events",
            ">Change log",
            ">Commits"
        )
        {
            EmptyText = "The node has no partitions.",
        };
        foreach (var one in store.Partitions)
        {
            table.Add(
                one.App,
                $"{one.Partition}",
                Units.Bytes(one.Keys.Bytes),
                Units.Bytes(one.Events.Values.Sum(size => size.Bytes)),
                Units.Bytes(one.ChangeLog.Bytes),
                $"{one.ChangeLog.Count}"
            );
        }

        return table;
    }
}
