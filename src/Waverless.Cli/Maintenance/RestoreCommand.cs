using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Terminals;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.Cli.Maintenance;

/// <summary><c>waverless restore</c>: replaces the store of a stopped node with a backup.</summary>
internal static class RestoreCommand
{
    public static Command Create()
    {
        var backup = new Argument<string>("backup") { Description = "The folder of the backup" };
        var data = new Argument<string>("data")
        {
            Description = "The DataFolder of the node, which must be stopped",
        };
        return new ToolCommand(
            "restore",
            "Checks a backup and replaces the data of a stopped node with it",
            "waverless restore /var/backups/shop/monday /var/lib/waverless"
        )
        {
            backup,
            data,
        }.WithAction(
            async (run, ct) =>
            {
                var from = run.Terminal.PathOf(run.Get(backup));
                var to = run.Terminal.PathOf(run.Get(data));
                try
                {
                    var report = await WaverlessBackup.RestoreAsync(from, to, ct);
                    Print(run.Output, to, report.Files, report.Bytes);
                }
                catch (StorageException e)
                {
                    throw new ToolException(ExitCode.Failed, "restore_failed", e.Message);
                }
            }
        );
    }

    private static void Print(CommandOutput output, string folder, int files, long bytes)
    {
        if (output.IsJson)
        {
            output.Json(json =>
            {
                json.WriteString("folder", folder);
                json.WriteNumber("files", files);
                json.WriteNumber("bytes", bytes);
            });
            return;
        }

        output.Line(
            new(folder, Tone.Good),
            $": {Units.Count(files, "file")}, {Units.Bytes(bytes)}"
        );
        output.Note(
            "After the node has started, events do not start functions until you run "
                + "'waverless triggers resume'."
        );
    }
}
