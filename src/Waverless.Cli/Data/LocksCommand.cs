using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Data;

/// <summary>
/// <c>waverless locks</c>: lists the locks on keys and how many calls wait for them.
/// </summary>
internal static class LocksCommand
{
    public static Command Create() =>
        ListCommand.Create<LockList>(
            "locks",
            "Lists held locks and the number of calls waiting for each",
            "waverless locks --app shop",
            "locks",
            TableOf,
            ScopeOptions.App,
            ScopeOptions.Node
        );

    private static TextTable TableOf(LockList response)
    {
        var table = new TextTable("App", "Key", "Mode", ">Holders", ">Waiting", "Expires", ">Node")
        {
            EmptyText = "No locks are held.",
        };
        foreach (var held in response.Locks)
        {
            table.AddFor(
                held.Tenant,
                held.App,
                new(KeyText.Of(held.Key, held.KeyBase64), Tone.Strong),
                held.Mode,
                $"{held.Holders}",
                new($"{held.Waiting}", held.Waiting > 0 ? Tone.Warning : Tone.Plain),
                Units.Time(held.Expires),
                $"{held.Node}"
            );
        }

        return table;
    }
}
