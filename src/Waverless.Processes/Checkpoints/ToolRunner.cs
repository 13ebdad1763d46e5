using System.ComponentModel;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>Runs system programs and waits until they end.</summary>
internal static class ToolRunner
{
    /// <summary>Runs a program. The program is killed if the node ends first.</summary>
    /// <param name="folder">Working folder.</param>
    /// <param name="program">Full path of the program.</param>
    /// <param name="arguments">Arguments of the program.</param>
    /// <param name="patience">Maximum duration. The program is killed after it.</param>
    /// <param name="ct">Kills the program.</param>
    /// <exception cref="TimeoutException">The program did not end in time.</exception>
    /// <exception cref="OperationCanceledException">The operation was cancelled.</exception>
    public static Task<ToolResult> RunAsync(
        string folder,
        string program,
        IReadOnlyList<string> arguments,
        TimeSpan patience,
        CancellationToken ct
    ) =>
        RunAsync(
            new StartPlan("", folder, program, arguments, SystemProgram.Variables),
            patience,
            ct
        );

    /// <summary>Runs the program of a start plan.</summary>
    /// <inheritdoc cref="RunAsync(string, string, IReadOnlyList{string}, TimeSpan, CancellationToken)"/>
    public static async Task<ToolResult> RunAsync(
        StartPlan plan,
        TimeSpan patience,
        CancellationToken ct
    )
    {
        try
        {
            using var process = GuardedProcess.Start(plan, null, static (_, _) => { });
            var code = await process.Exited.WaitAsync(patience, ct);
            return new(code, process.ExitDetails);
        }
        catch (Win32Exception e)
        {
            return new(-1, $" The program could not be started: {e.Message}.");
        }
    }
}
