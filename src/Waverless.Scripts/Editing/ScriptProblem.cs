using Waverless.Apps;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts;

/// <summary>An error or warning in a script or its manifest.</summary>
/// <param name="File">Path of the file. Null if the problem belongs to no file.</param>
/// <param name="Line">Line number, starting at 1. 0 if unknown.</param>
/// <param name="Column">Column number, starting at 1. 0 if unknown.</param>
/// <param name="Message">Description of the problem.</param>
public sealed record ScriptProblem(string? File, int Line, int Column, string Message)
{
    /// <summary>Returns the errors for which a deployment was rejected.</summary>
    /// <param name="rejection">Exception of <see cref="IApps.DeployAsync"/>.</param>
    public static IReadOnlyList<ScriptProblem> From(AppRejectedException rejection)
    {
        ArgumentNullException.ThrowIfNull(rejection);
        return rejection switch
        {
            ManifestException manifest => [.. manifest.Errors.Select(Of)],
            { InnerException: ScriptRejectedException script } =>
            [
                .. script.Diagnostics.Select(Of),
            ],
            _ => [.. rejection.Reasons.Select(Of)],
        };
    }

    /// <summary>Returns the problem as <c>file:line:column: message</c>, without unknown parts.</summary>
    public override string ToString() => File is null ? Message : ToDiagnostic().ToString();

    internal static ScriptProblem Of(ScriptDiagnostic found) =>
        new(found.File, found.Line, found.Column, found.Message);

    internal static ScriptProblem Of(string message) => new(null, 0, 0, message);

    internal static ScriptProblem Of(ManifestError error) =>
        new(
            error.File,
            error.Line,
            error.Column,
            error.Expected is null ? error.Message : $"{error.Message}; expected {error.Expected}"
        );

    internal ScriptDiagnostic ToDiagnostic() => new(File!, Line, Column, Message);
}
