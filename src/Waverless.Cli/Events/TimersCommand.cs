using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Events;

/// <summary><c>waverless timers</c>: lists the scheduled functions.</summary>
internal static class TimersCommand
{
    public static Command Create() =>
        ListCommand.Create(
            "timers",
            "Lists timers and delayed messages, earliest first",
            "waverless timers --app shop",
            "timers",
            TableOf,
            ScopeOptions.App,
            ScopeOptions.Function,
            ScopeOptions.Text,
            new Option<string?>("--kind")
            {
                Description = "manifest, code, message or workflow. Default: all but workflow",
                HelpName = "KIND",
            }
        );

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable("Next", "Function", "Kind", "Schedule", "Name", "Last")
        {
            EmptyText = "No timers.",
        };
        foreach (var timer in answer.List("timers"))
        {
            var function = timer.Text("function");
            table.Add(
                Units.Time(timer.Time("next")),
                new(
                    function?.Contains('/', StringComparison.Ordinal) == true
                        ? function
                        : $"{timer.Text("app")}/{function}",
                    Tone.Strong
                ),
                timer.Text("kind"),
                timer.Text("schedule"),
                timer.Text("name"),
                timer.TryGetProperty("last", out var last) ? last.Text("outcome") : null
            );
        }

        return table;
    }
}
