using System.CommandLine;
using System.Globalization;
using Waverless.Cli.Commands;
using Waverless.Cli.Terminals;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Storage;

namespace Waverless.Cli.Maintenance;

/// <summary><c>waverless repair</c>: repairs a store with a damaged write-ahead log.</summary>
internal static class RepairCommand
{
    private const string TriggersPaused =
        "After the node has started, events do not start functions until you run "
        + "'waverless triggers resume'.";

    public static Command Create()
    {
        var data = new Argument<string>("data")
        {
            Description = "The DataFolder of the node, which must be stopped",
        };
        var yes = new Option<bool>("--yes")
        {
            Description =
                "Repairs the store. By default, the command only lists the data that would be lost",
        };
        var anew = new Option<bool>("--anew")
        {
            Description =
                "Lets a cluster node use a folder restored from an old copy. Data "
                + "newer than the copy is lost",
        };
        return new ToolCommand(
            "repair",
            "Lists the data lost from a damaged write-ahead log, and repairs the store",
            "waverless repair /var/lib/waverless",
            "waverless repair /var/lib/waverless --yes"
        )
        {
            data,
            yes,
            anew,
        }.WithAction(
            async (run, ct) =>
            {
                var folder = run.Terminal.PathOf(run.Get(data));
                RepairReport? report;
                try
                {
                    if (run.Get(anew))
                    {
                        await WaverlessRepair.BeginAnewAsync(folder, ct);
                        run.Output.Line(new(folder, Tone.Good), ": the store has a new identity");
                        run.Output.Note(TriggersPaused);
                        return;
                    }

                    report = run.Get(yes)
                        ? await WaverlessRepair.RunAsync(folder, ct)
                        : await WaverlessRepair.InspectAsync(folder, ct);
                }
                catch (StorageException e)
                {
                    throw new ToolException(ExitCode.Failed, "repair_failed", e.Message);
                }

                Print(run.Output, folder, report);
                if (report is { SavedTo: null })
                {
                    throw new ToolException(
                        ExitCode.Failed,
                        "not_repaired",
                        "Nothing was changed. Restore a backup if there is a recent one, "
                            + "or run the command again with --yes to accept the loss."
                    );
                }
            }
        );
    }

    private static void Print(CommandOutput output, string folder, RepairReport? report)
    {
        if (output.IsJson)
        {
            output.Json(json =>
            {
                json.WriteString("folder", folder);
                json.WriteString("damage", report?.Damage);
                json.WriteString("savedTo", report?.SavedTo);
                json.WriteNumber("lostChanges", report?.LostChanges ?? 0);
                json.WriteNumber("lostCommits", report?.LostCommits ?? 0);
                json.WriteStartArray("partitions");
                foreach (var partition in report?.Partitions ?? [])
                {
                    json.WriteStartObject();
                    json.WriteString("app", partition.Id.App);
                    json.WriteNumber("partition", partition.Id.Number);
                    json.WriteNumber("kept", partition.Kept);
                    json.WriteNumber("lostUpTo", partition.LostUpTo);
                    json.WriteEndObject();
                }

                json.WriteEndArray();
            });
            return;
        }

        if (report is null)
        {
            output.Line(new(folder, Tone.Good), ": the write-ahead log is intact");
            return;
        }

        var invariant = CultureInfo.InvariantCulture;
        output.Line(new Phrase(report.Damage, Tone.Bad));
        output.Line(
            report.LostChanges == 0
                ? "An unknown number of acknowledged changes are lost."
                : string.Create(invariant, $"{report.LostChanges} record changes are lost.")
        );
        foreach (var partition in report.Partitions)
        {
            output.Line(
                string.Create(invariant, $"{partition.Id}: keeps revision {partition.Kept}")
                    + (
                        partition.LostUpTo > partition.Kept
                            ? string.Create(
                                invariant,
                                $", loses revisions up to {partition.LostUpTo}"
                            )
                            : ""
                    )
            );
        }

        if (report.SavedTo is { } saved)
        {
            output.Line(new("repaired", Tone.Good), $"; the damaged files are in {saved}");
            output.Note(TriggersPaused);
        }
    }
}
