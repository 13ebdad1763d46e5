using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Checks;

namespace Waverless.Cli.Diagnosis;

/// <summary>Combines the checks of this machine and of the nodes in one report.</summary>
internal static class CheckReport
{
    /// <summary>Status of a failed check.</summary>
    public const string Problem = "problem";

    private const string Ok = "ok";

    public static JsonElement Of(IEnumerable<Finding> here, JsonElement? nodes)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteStartArray("checks");
            foreach (var finding in here)
            {
                json.WriteStartObject();
                finding.Write(json);
                json.WriteEndObject();
            }

            foreach (var check in nodes?.List("checks") ?? [])
            {
                check.WriteTo(json);
            }

            foreach (var node in nodes?.List("silent") ?? [])
            {
                WriteUnresponsive(json, node);
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        using var read = JsonDocument.Parse(bytes.ToArray());
        return read.RootElement.Clone();
    }

    /// <summary>Adds a failed check for a node that does not respond.</summary>
    private static void WriteUnresponsive(Utf8JsonWriter json, JsonElement node)
    {
        json.WriteStartObject();
        json.WritePropertyName("node");
        node.WriteTo(json);
        new Finding("answers", FindingStatus.Problem, "The node is not responding.")
        {
            Impact = "Its data is unavailable, and its waiting events are not processed.",
            Fix = "Start the node, or check its log and the network between the nodes.",
        }.Write(json);
        json.WriteEndObject();
    }

    public static TextTable TableOf(JsonElement report)
    {
        var table = new TextTable("Where", "Check", "Status", "Found");
        foreach (var check in report.List("checks"))
        {
            table.Add(
                WhereOf(check),
                new(check.Text("name"), Tone.Strong),
                Phrases.State(check.Text("status")),
                check.Text("found")
            );
        }

        return table;
    }

    /// <summary>
    /// Prints the consequences and the suggested fix of each check that is not OK.
    /// </summary>
    public static void Explain(CommandOutput output, JsonElement report)
    {
        foreach (var check in report.List("checks").Where(check => check.Text("status") != Ok))
        {
            if (check.Text("means") is { } means)
            {
                output.Line(
                    Phrases.State(check.Text("status")),
                    new($" {WhereOf(check)} {check.Text("name")}: ", Tone.Strong),
                    means,
                    check.Text("fix") is { } fix ? $" {fix}" : ""
                );
            }
        }
    }

    private static string WhereOf(JsonElement check) =>
        check.Text("node") is { } node ? $"node {node}" : "here";
}
