using System.Globalization;
using static Waverless.Scripts.CSharp.Compiling.CompilerLimits;

namespace Waverless.Scripts.Compiler;

/// <summary>Collects a bounded number of errors and warnings.</summary>
/// <param name="entry">File that is named for diagnostics without a position.</param>
internal sealed class Report(string entry)
{
    private readonly List<CompilerDiagnostic> _errors = [];
    private readonly List<CompilerDiagnostic> _warnings = [];

    public bool HasErrors => _errors.Count > 0;

    public void Error(string file, string message) => Add(_errors, new(file, 0, 0, message));

    public void Error(Location place, string message) => Add(_errors, At(place, message));

    public void Warn(string file, string message) => Add(_warnings, new(file, 0, 0, message));

    public void Warn(Location place, string message) => Add(_warnings, At(place, message));

    public void Add(IEnumerable<Diagnostic> diagnostics)
    {
        var sorted = diagnostics
            .Where(one => one.Severity >= DiagnosticSeverity.Warning)
            .OrderBy(one => one.Location.SourceTree?.FilePath, StringComparer.Ordinal)
            .ThenBy(one => one.Location.SourceSpan.Start);
        foreach (var one in sorted)
        {
            var isError = one.Severity == DiagnosticSeverity.Error;
            var list = isError ? _errors : _warnings;
            if (
                list.Count < DiagnosticsMax
                && (isError || !Sources.IsGenerated(one.Location.SourceTree))
            )
            {
                Add(list, At(one.Location, $"{one.Id}: {Describe(one)}"));
            }
        }
    }

    /// <summary>Returns a diagnostic at the real position, regardless of <c>#line</c>.</summary>
    public CompilerDiagnostic At(Location place, string message) =>
        place.GetLineSpan() is { IsValid: true, StartLinePosition: var start } span
            ? new(span.Path, start.Line + 1, start.Character + 1, message)
            : new(entry, 0, 0, message);

    public CompilerResult ToResult(
        List<ScriptAssembly> assemblies,
        List<CompiledFunction> functions
    ) => HasErrors ? new(_errors, [], [], []) : new([], _warnings, assemblies, functions);

    private static void Add(List<CompilerDiagnostic> list, CompilerDiagnostic one)
    {
        if (list.Count < DiagnosticsMax && !list.Contains(one))
        {
            var text = one.Message;
            list.Add(
                text.Length > MessageLengthMax
                    ? one with
                    {
                        Message = text[..MessageLengthMax],
                    }
                    : one
            );
        }
    }

    // Roslyn's advice for these errors assumes a project file.
    private static string Describe(Diagnostic diagnostic)
    {
        var text = diagnostic.GetMessage(CultureInfo.InvariantCulture);
        return diagnostic.Id switch
        {
            "CS7011" or "CS8097" or "CS9298" =>
                "A script cannot load files or packages. Deploy source files and libraries with the script.",
            "CS1069" => $"The type '{text.Split('\'')[1]}' is not available in scripts.",
            "CS1061" when text.StartsWith("'ScriptGrants'", StringComparison.Ordinal) =>
                $"The host has not granted '{text.Split('\'')[3]}' to this app. The method of a grant "
                    + "such as 'prices' is named 'PricesAsync'.",
            "CS8078" => "The code is nested too deeply to compile. Split long expressions.",
            "CS8795" => $"{text} Source generators do not run for scripts.",
            _ => text,
        };
    }
}
