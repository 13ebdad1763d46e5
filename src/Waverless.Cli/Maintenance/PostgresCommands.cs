using System.CommandLine;
using System.Globalization;
using Waverless.Cli.Commands;
using Waverless.Cli.Terminals;
using Waverless.Kv;
using Waverless.Storage.Postgres.Transfer;

namespace Waverless.Cli.Maintenance;

/// <summary>
/// <c>waverless attach</c> and <c>waverless detach</c>: copy the data of a stopped node to PostgreSQL,
/// and back. <c>waverless mark-restored</c>: starts a new history in a restored database.
/// </summary>
internal static class PostgresCommands
{
    public static Command CreateAttach()
    {
        var data = new Argument<string>("data")
        {
            Description = "The DataFolder of the node, which must be stopped",
        };
        var database = Database();
        return new ToolCommand(
            "attach",
            "Copies the data of a stopped node to PostgreSQL, for hosts that call UsePostgres",
            "waverless attach /var/lib/waverless \"Host=db;Username=app;Database=app\""
        )
        {
            data,
            database,
        }.WithAction(
            async (run, ct) =>
            {
                var folder = run.Terminal.PathOf(run.Get(data));
                await CopyAsync(
                    run.Output,
                    () => WaverlessPostgres.AttachAsync(folder, run.Get(database), ct)
                );
                run.Output.Note("Start the hosts with UsePostgres.");
            }
        );
    }

    public static Command CreateDetach()
    {
        var database = Database();
        var data = new Argument<string>("data") { Description = "The new DataFolder" };
        return new ToolCommand(
            "detach",
            "Copies the data of a stopped cluster from PostgreSQL to the folder of a single node",
            "waverless detach \"Host=db;Username=app;Database=app\" /var/lib/waverless"
        )
        {
            database,
            data,
        }.WithAction(
            async (run, ct) =>
            {
                var folder = run.Terminal.PathOf(run.Get(data));
                await CopyAsync(
                    run.Output,
                    () => WaverlessPostgres.DetachAsync(run.Get(database), folder, ct)
                );
                run.Output.Note("Start one host with this DataFolder and without UsePostgres.");
            }
        );
    }

    public static Command CreateMarkRestored()
    {
        var database = Database();
        return new ToolCommand(
            "mark-restored",
            "Marks a PostgreSQL database as restored: old revisions are rejected, and triggers pause",
            "waverless mark-restored \"Host=db;Username=app;Database=app\""
        )
        {
            database,
        }.WithAction(
            async (run, ct) =>
            {
                try
                {
                    await WaverlessPostgres.MarkRestoredAsync(run.Get(database), ct);
                }
                catch (StorageException e)
                {
                    throw new ToolException(ExitCode.Failed, "not_marked", e.Message);
                }

                if (run.Output.IsJson)
                {
                    run.Output.Json(json => json.WriteBoolean("restored", true));
                    return;
                }

                run.Output.Line(new("marked", Tone.Good), " as restored");
                run.Output.Note(
                    "Start the hosts, check the data, and run 'waverless triggers resume'."
                );
            }
        );
    }

    private static Argument<string> Database() =>
        new("database") { Description = "The Npgsql connection string, or a postgres:// URL" };

    private static async Task CopyAsync(
        CommandOutput output,
        Func<Task<PostgresTransferReport>> copy
    )
    {
        PostgresTransferReport report;
        try
        {
            report = await copy();
        }
        catch (StorageException e)
        {
            throw new ToolException(ExitCode.Failed, "not_copied", e.Message);
        }

        if (output.IsJson)
        {
            output.Json(json =>
            {
                json.WriteNumber("partitions", report.Partitions);
                json.WriteNumber("records", report.Records);
            });
            return;
        }

        output.Line(
            new("copied", Tone.Good),
            string.Create(
                CultureInfo.InvariantCulture,
                $": {report.Partitions} partitions with {report.Records} records"
            )
        );
    }
}
