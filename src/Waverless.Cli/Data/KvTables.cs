using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Data;

/// <summary>Creates the tables of the <c>kv</c> commands.</summary>
internal static class KvTables
{
    public static TextTable OfApps(JsonElement answer)
    {
        var table = new TextTable("App", ">Partitions", ">Keys", ">Size")
        {
            EmptyText = "No apps.",
        };
        foreach (var app in answer.List("apps"))
        {
            table.Add(
                new(app.Text("app"), Tone.Strong),
                app.Text("partitions"),
                Units.Count(app.Number("keys")),
                Units.Bytes(app.Number("bytes"))
            );
        }

        return table;
    }

    public static TextTable OfEntries(JsonElement answer)
    {
        var table = new TextTable("Key", ">Size", ">Revision", "Expires", "Value")
        {
            EmptyText = "No keys.",
        };
        foreach (var entry in answer.List("entries"))
        {
            table.Add(
                new(KeyText.Of(entry), Tone.Strong),
                Units.Bytes(entry.Number("bytes")),
                entry.Text("revision"),
                Units.Time(entry.Time("expires")),
                entry.Flag("blob")
                    ? new Phrase(entry.Text("contentType") ?? "blob", Tone.Quiet)
                    : entry.Text("preview")
            );
        }

        return table;
    }

    public static TextTable OfChanges(JsonElement answer)
    {
        var table = new TextTable(">Revision", "Time", "Change", ">Size", "By", "Started")
        {
            EmptyText = "The change log contains no changes to this key.",
        };
        foreach (var change in answer.List("changes"))
        {
            var by = change.Member("by") ?? default;
            table.Add(
                change.Text("revision"),
                Units.Time(change.Time("time")),
                change.Text("op"),
                Units.Bytes(change.Number("bytes")),
                by.Text("function") ?? by.Text("trace"),
                string.Join(", ", change.List("setOff").Select(function => function.ToString()))
            );
        }

        return table;
    }
}
