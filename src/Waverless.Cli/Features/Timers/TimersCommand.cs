using System.CommandLine;
using System.Globalization;
using Waverless.Cli.Commands;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Events;

/// <summary><c>waverless timers</c>: lists the scheduled functions.</summary>
internal static class TimersCommand
{
    public static Command Create() =>
        ListCommand.Create<TimerList>(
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

    private static TextTable TableOf(TimerList response)
    {
        var table = new TextTable("Next", "Function", "Kind", "Schedule", "Name", "Last", "Missed")
        {
            EmptyText = "No timers.",
        };
        foreach (var timer in response.Timers)
        {
            table.AddFor(
                timer.Tenant,
                timer switch
                {
                    { Paused: true } => "paused",
                    { Next.Time.Year: 9999 } => "never",
                    _ => Units.Time(timer.Next),
                },
                new(timer.Function, Tone.Strong),
                timer.Kind,
                timer.Schedule,
                timer.Name,
                timer.Last?.Outcome,
                timer.Missed?.ToString(CultureInfo.InvariantCulture)
            );
        }

        return table;
    }
}
