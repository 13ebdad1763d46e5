using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Maintenance;

/// <summary><c>waverless check</c>: checks the integrity of a node's store.</summary>
internal static class CheckCommand
{
    public static Command Create() =>
        new ToolCommand(
            "check",
            "Checks the integrity of a node's store by reading all of its data",
            "waverless check"
        ).WithAction(
            async (run, ct) =>
            {
                var answer = await run.Node.PostAsync("integrity-check", QueryText.None, null, ct);
                var isSound = answer.Flag("sound");
                run.Output.PrintResponse(
                    answer,
                    isSound
                        ? new("sound", Tone.Good)
                        : new(Units.Count(answer.Number("defectCount"), "defect"), Tone.Bad),
                    $": {Units.Count(answer.Number("records"), "record")}, "
                        + Units.Bytes(answer.Number("bytes"))
                );
                if (!run.Output.IsJson)
                {
                    foreach (var defect in answer.List("defects"))
                    {
                        run.Output.Line("  ", defect.ToString());
                    }
                }

                return isSound ? ExitCode.Ok : ExitCode.Failed;
            }
        );
}
