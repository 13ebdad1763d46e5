namespace Waverless.Processes.Checkpoints;

/// <summary>Result of running a system program.</summary>
/// <param name="Code">Exit code. -1 if the program could not be started.</param>
/// <param name="Output">
/// The program's last output, or the reason why it could not be started. Starts with a space unless
/// empty.
/// </param>
internal readonly record struct ToolResult(int Code, string Output);
