using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Live;

/// <summary><c>waverless events</c>: prints events of the cluster as they happen.</summary>
internal static class EventsCommand
{
    /// <summary>
    /// Event with the state of the cluster, which is sent every two seconds. It is not printed,
    /// because 'waverless top' shows this state.
    /// </summary>
    private const string Overview = "overview";

    public static Command Create() =>
        new ToolCommand(
            "events",
            "Prints failures, dead letters, deployments and node changes as they happen, until Ctrl+C",
            "waverless events"
        ).WithAction(
            async (run, ct) =>
            {
                using var events = await run.Node.ListenAsync("events/stream", QueryText.None, ct);
                await foreach (var happened in events.ReadAsync(ct))
                {
                    if (happened.EventType == Overview)
                    {
                        continue;
                    }

                    if (run.Output.IsJson)
                    {
                        run.Output.JsonLine(happened.Data);
                        continue;
                    }

                    var isBad = happened.EventType is "failure" or "deadletter";
                    run.Output.Line(
                        new(Units.Time(run.Terminal.Time.GetUtcNow()) + " ", Tone.Quiet),
                        new($"{happened.EventType, -10} ", isBad ? Tone.Bad : Tone.Good),
                        string.Join(
                            "  ",
                            happened
                                .Data.EnumerateObject()
                                .Select(member => $"{member.Name} {member.Value}")
                        )
                    );
                }
            }
        );
}
