using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Maintenance;

/// <summary><c>waverless check</c>: checks the integrity of a node's store.</summary>
internal static class CheckCommand
{
    public static readonly Option<string?> Node = new("--node")
    {
        Description = "Another node of the cluster. Default: the node that is called",
        HelpName = "ID",
    };

    public static Command Create() =>
        new ToolCommand(
            "check",
            "Checks the integrity of a node's store by reading all of its data",
            "waverless check"
        )
        {
            Node,
        }.WithAction(
            async (run, ct) =>
            {
                var response = await run.Node.PostAsync<IntegrityInfo>(
                    "integrity-check",
                    QueryText.Of(("node", run.Get(Node))),
                    null,
                    ct
                );
                var isSound = response.Value.Sound;
                run.Output.PrintResponse(
                    response,
                    isSound
                        ? new("sound", Tone.Good)
                        : new(Units.Count(response.Value.DefectCount, "defect"), Tone.Bad),
                    $": {Units.Count(response.Value.Records, "record")}, "
                        + Units.Bytes(response.Value.Bytes)
                );
                if (!run.Output.IsJson)
                {
                    foreach (var defect in response.Value.Defects)
                    {
                        run.Output.Line("  ", defect);
                    }
                }

                return isSound ? ExitCode.Ok : ExitCode.Failed;
            }
        );
}
