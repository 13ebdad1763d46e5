using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Experiments.Workloads;

namespace Waverless.Cli.Experiments;

/// <summary>The hidden command that runs the workloads as a function process of a node.</summary>
internal static class WorkloadsCommand
{
    public const string Name = "run-workloads";

    public static Command Create() =>
        new ToolCommand(
            Name,
            "Runs the functions of 'experiments' as a process. For internal use",
            "waverless run-workloads"
        )
        {
            Hidden = true,
        }.WithAction((_, ct) => ProcessWorkloads.RunAsync(ct));
}
