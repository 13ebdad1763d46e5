using System.Text.Json;

namespace Waverless.Cli;

/// <summary>An error that ends a command with an exit code and a message for the user.</summary>
/// <param name="exit">Exit code of the tool.</param>
/// <param name="code">Stable identifier of the error, for programs.</param>
/// <param name="message">What failed and what was expected.</param>
/// <param name="hint">Suggested solution. Null if there is none.</param>
internal sealed class ToolException(ExitCode exit, string code, string message, string? hint = null)
    : Exception(message)
{
    public ExitCode Exit => exit;

    public string Code => code;

    public string? Hint => hint;

    /// <summary>The node's problem details. Null if the error has another cause.</summary>
    public JsonElement? Problem { get; init; }

    /// <summary>Creates the exception for an invalid argument.</summary>
    public static ToolException Usage(string message) => new(ExitCode.Usage, "usage", message);
}
