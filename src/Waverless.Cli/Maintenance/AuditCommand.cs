using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Maintenance;

/// <summary>
/// <c>waverless audit</c>: lists changes that were made through the management API.
/// </summary>
internal static class AuditCommand
{
    public static Command Create() =>
        ListCommand.Create(
            "audit",
            "Lists changes made through the management API, newest first",
            "waverless audit --limit 20",
            "audit",
            TableOf
        );

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable("Time", "Who", "From", "Action", "Target", ">Status")
        {
            EmptyText = "No changes.",
        };
        foreach (var entry in answer.List("entries"))
        {
            table.Add(
                Units.Time(entry.Time("time")),
                new(entry.Text("who"), Tone.Strong),
                entry.Text("from"),
                entry.Text("action"),
                entry.Text("target"),
                new(entry.Text("status"), entry.Number("status") >= 400 ? Tone.Bad : Tone.Good)
            );
        }

        return table;
    }
}
