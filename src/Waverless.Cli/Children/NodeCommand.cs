using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;

namespace Waverless.Cli.Children;

/// <summary>
/// The hidden command that runs a node in a child process. The first line of its input contains the
/// settings, and each further line is a command. The node stops when its input ends.
/// </summary>
internal static class NodeCommand
{
    public const string Name = "run-node";

    public static Command Create() =>
        new ToolCommand(
            Name,
            "Runs a node for 'dev --nodes' and 'experiments'. For internal use",
            "waverless run-node"
        )
        {
            Hidden = true,
        }.WithAction(RunAsync);

    /// <summary>
    /// Ignores Ctrl+C, which the terminal also sends to child processes. The parent process decides
    /// when its nodes stop.
    /// </summary>
    private static async Task<ExitCode> RunAsync(CommandRun run, CancellationToken interrupted)
    {
        var ct = CancellationToken.None;
        using var input = new StreamReader(run.Terminal.OpenInput());
        var parent = new ParentProcess(input, run.Terminal.Out);
        if (await parent.ReadLineAsync(ct) is not { } first)
        {
            return ExitCode.Ok;
        }

        var settings = JsonSerializer.Deserialize(first, ChildJson.Default.NodeSettings)!;
        return await new ChildNode(parent).RunAsync(settings, ct);
    }
}
