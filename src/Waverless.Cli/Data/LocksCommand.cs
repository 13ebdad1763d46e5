using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Data;

/// <summary>
/// <c>waverless locks</c>: lists the locks on keys and how many calls wait for them.
/// </summary>
internal static class LocksCommand
{
    public static Command Create() =>
        ListCommand.Create(
            "locks",
            "Lists held locks and the number of calls waiting for each",
            "waverless locks --app shop",
            "locks",
            TableOf,
            ScopeOptions.App,
            ScopeOptions.Node
        );

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable("App", "Key", "Mode", ">Holders", ">Waiting", "Expires", ">Node")
        {
            EmptyText = "No locks are held.",
        };
        foreach (var held in answer.List("locks"))
        {
            table.Add(
                held.Text("app"),
                new(KeyText.Of(held), Tone.Strong),
                held.Text("mode"),
                held.Text("holders"),
                new(held.Text("waiting"), held.Number("waiting") > 0 ? Tone.Warning : Tone.Plain),
                Units.Time(held.Time("expires")),
                held.Text("node")
            );
        }

        return table;
    }
}
