using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Maintenance;

/// <summary><c>waverless backup</c>: makes a consistent backup of a running node's store.</summary>
internal static class BackupCommand
{
    private static readonly Option<string?> Node = new("--node")
    {
        Description = "Another node of the cluster. Default: the node that is called",
        HelpName = "ID",
    };

    public static Command Create()
    {
        var name = new Argument<string?>("name")
        {
            Description =
                "The folder name of the backup in the node's BackupFolder. Default: the current time",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return new ToolCommand(
            "backup",
            "Makes a backup of a running node's store",
            "waverless backup monday"
        )
        {
            name,
            Node,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(("name", run.GetOptional(name)), ("node", run.Get(Node)));
                var response = await run.Node.PostAsync<BackupInfo>("backups", query, null, ct);
                run.Output.PrintResponse(
                    response,
                    new(response.Value.Folder, Tone.Good),
                    $": {Units.Count(response.Value.Files, "file")}, {Units.Bytes(response.Value.Bytes)}"
                );
            }
        );
    }
}
