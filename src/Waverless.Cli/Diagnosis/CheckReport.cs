using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;
using Waverless.Hosting.Checks;

namespace Waverless.Cli.Diagnosis;

/// <summary>Combines the checks of this machine and of the nodes in one report.</summary>
internal static class CheckReport
{
    /// <summary>Status of a failed check.</summary>
    public const string Problem = "problem";

    private const string Ok = "ok";

    private static readonly Finding Unresponsive = new(
        "answers",
        FindingStatus.Problem,
        "The node is not responding."
    )
    {
        Impact = "Its data is unavailable, and its waiting events are not processed.",
        Fix = "Start the node, or check its log and the network between the nodes.",
    };

    public static NodeResponse<CheckList> Of(
        IEnumerable<Finding> here,
        NodeResponse<CheckList>? nodes
    )
    {
        static JsonElement JsonOf(Finding finding, uint? node) =>
            JsonElement.Parse(ApiJson.Write(finding.ToCheck() with { Node = node }).Span);

        var own = here.Select(finding => JsonOf(finding, null));
        var silent = nodes?.Value.Silent?.Select(node => JsonOf(Unresponsive, node));
        return new("checks", [.. own, .. nodes?.JsonOf("checks") ?? [], .. silent ?? []]);
    }

    public static TextTable TableOf(CheckList report)
    {
        var table = new TextTable("Where", "Check", "Status", "Found");
        foreach (var check in report.Checks)
        {
            table.Add(
                WhereOf(check),
                new(check.Name, Tone.Strong),
                Phrases.State(check.Status),
                check.Found
            );
        }

        return table;
    }

    /// <summary>
    /// Prints the consequences and the suggested fix of each check that is not OK.
    /// </summary>
    public static void Explain(CommandOutput output, CheckList report)
    {
        foreach (var check in report.Checks.Where(check => check.Status != Ok))
        {
            if (check.Means is { } means)
            {
                output.Line(
                    Phrases.State(check.Status),
                    new($" {WhereOf(check)} {check.Name}: ", Tone.Strong),
                    means,
                    check.Fix is { } fix ? $" {fix}" : ""
                );
            }
        }
    }

    private static string WhereOf(CheckInfo check) =>
        check.Node is { } node ? $"node {node}" : "here";
}
