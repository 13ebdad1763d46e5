using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Clusters;

/// <summary>
/// <c>waverless members</c>: lists the members of the cluster as one node sees them.
/// </summary>
internal static class MembersCommand
{
    public static Command Create() =>
        new ToolCommand(
            "members",
            "Lists the members of the cluster with their addresses and their share of the data",
            "waverless members"
        ).WithAction(
            async (run, ct) =>
            {
                var answer = await run.Node.GetAsync("cluster/members", QueryText.None, ct);
                run.Output.PrintResponse(answer, () => TableOf(answer));
            }
        );

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable(
            ">Node",
            "State",
            "Since",
            "Address",
            "Tags",
            ">Weight",
            ">Shards",
            "Takes work"
        );
        foreach (var member in answer.List("members"))
        {
            table.Add(
                new(member.Text("node"), Tone.Strong),
                Phrases.State(member.Text("state")),
                Units.Time(member.Time("since")),
                member.Text("address"),
                string.Join(",", member.List("tags").Select(tag => tag.ToString())),
                member.Text("weight"),
                Units.Count(member.Number("shards")),
                member.Flag("takesWork") ? "yes" : "no"
            );
        }

        return table;
    }
}
