using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Maintenance;

/// <summary>
/// <c>waverless audit</c>: lists changes that were made through the management API.
/// </summary>
internal static class AuditCommand
{
    public static Command Create() =>
        ListCommand.Create<AuditList>(
            "audit",
            "Lists changes made through the management API, newest first",
            "waverless audit --limit 20",
            "audit",
            TableOf
        );

    private static TextTable TableOf(AuditList response)
    {
        var table = new TextTable("Time", "Who", "From", "Action", "Target", ">Status")
        {
            EmptyText = "No changes.",
        };
        foreach (var entry in response.Entries)
        {
            table.AddFor(
                entry.Tenant,
                Units.Time(entry.Time),
                new(entry.Who, Tone.Strong),
                entry.From,
                entry.Action,
                entry.Target,
                new($"{entry.Status}", entry.Status >= 400 ? Tone.Bad : Tone.Good)
            );
        }

        return table;
    }
}
