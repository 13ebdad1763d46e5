using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Data;

/// <summary>Creates the tables of the <c>kv</c> commands.</summary>
internal static class KvTables
{
    public static TextTable OfApps(KvAppList response)
    {
        var table = new TextTable("App", ">Partitions", ">Keys", ">Size")
        {
            EmptyText = "No apps.",
        };
        foreach (var app in response.Apps)
        {
            table.Add(
                new(app.App, Tone.Strong),
                $"{app.Partitions}",
                Units.Count(app.Keys),
                Units.Bytes(app.Bytes)
            );
        }

        return table;
    }

    public static TextTable OfEntries(KvEntryList response)
    {
        var table = new TextTable("Key", ">Size", ">Revision", "Expires", "Value")
        {
            EmptyText = "No keys.",
        };
        foreach (var entry in response.Entries)
        {
            table.AddFor(
                entry.Tenant,
                new(KeyText.Of(entry.Key, entry.KeyBase64), Tone.Strong),
                Units.Bytes(entry.Bytes),
                $"{entry.Revision}",
                Units.Time(entry.Expires),
                entry.Blob == true
                    ? new Phrase(entry.ContentType ?? "blob", Tone.Quiet)
                    : entry.Preview
            );
        }

        return table;
    }

    public static TextTable OfChanges(KvChangeList response)
    {
        var table = new TextTable(">Revision", "Time", "Change", ">Size", "By", "Started")
        {
            EmptyText = "The change log contains no changes to this key.",
        };
        foreach (var change in response.Changes)
        {
            table.AddFor(
                change.Tenant,
                $"{change.Revision}",
                Units.Time(change.Time),
                change.Op,
                Units.Bytes(change.Bytes),
                change.By?.Function,
                string.Join(", ", change.SetOff)
            );
        }

        return table;
    }
}
