using System.CommandLine;
using System.Globalization;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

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
                var response = await run.Node.GetAsync<MembersInfo>(
                    "cluster/members",
                    QueryText.None,
                    ct
                );
                run.Output.PrintResponse(response, TableOf);
            }
        );

    private static TextTable TableOf(MembersInfo response)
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
        foreach (var member in response.Members)
        {
            table.Add(
                new($"{member.Node}", Tone.Strong),
                Phrases.State(member.State),
                Units.Time(member.Since),
                member.Address,
                string.Join(",", member.Tags),
                member.Weight.ToString(CultureInfo.InvariantCulture),
                Units.Count(member.Shards),
                member.TakesWork ? "yes" : "no"
            );
        }

        return table;
    }
}
