using Waverless.Apps;
using Waverless.Apps.Reading;

namespace Waverless.Scripts.Running;

/// <summary>Rejects manifests that a script cannot fulfil.</summary>
internal static class ScriptRules
{
    private const int NamedMax = 20;

    public static void CheckSettings(AppManifest manifest)
    {
        var reasons = manifest
            .Functions.SelectMany(
                FindUnsupported,
                (function, reason) => $"{Locate(function)} has {reason}"
            )
            .ToList();
        if (manifest.Snapshot is not null)
        {
            reasons.Add(
                "The app has 'snapshot', but a script always starts from one. Remove the setting."
            );
        }

        if (reasons.Count > 0)
        {
            throw new AppRejectedException(
                manifest.Name,
                AppRejectionCode.ManifestInvalid,
                reasons
            );
        }
    }

    /// <summary>Returns the index of the export for each function of the manifest.</summary>
    public static int[] Bind(AppManifest manifest, IReadOnlyList<string> exports)
    {
        var names = exports.ToList();
        int[] indexes = [.. manifest.Functions.Select(function => names.IndexOf(function.Name))];
        return !indexes.Contains(-1)
            ? indexes
            : throw new AppRejectedException(
                manifest.Name,
                AppRejectionCode.ExportMissing,
                manifest
                    .Functions.Where((_, index) => indexes[index] < 0)
                    .Select(function =>
                        $"{Locate(function)} is not in the script. {Advise(function.Name, names)}"
                    )
            );
    }

    private static string Advise(string name, List<string> exports) =>
        exports.Count == 0 ? "The script exports no function."
        : exports.Contains(FunctionSpelling.Of(name))
            ? $"Did you mean '{FunctionSpelling.Of(name)}'?"
        : Suggestion.For(name, exports.Where(export => export.Length <= NameRules.LengthMax))
            is { } meant
            ? $"Did you mean '{meant}'?"
        : ScriptOutcome.Shorten(
            $"The script exports: {string.Join(", ", exports.Take(NamedMax))}."
        );

    private static IEnumerable<string> FindUnsupported(FunctionManifest function)
    {
        if (function.Instance == InstanceMode.Reuse)
        {
            yield return "'instance: reuse', but each call of a script is fresh. Keep state in the store.";
        }

        if (!function.Env.IsEmpty)
        {
            yield return "'env', which a script cannot read. Move the values to 'config'.";
        }

        if (function.Wasi is not null)
        {
            yield return "'wasi', but a script has no files or arguments. Remove 'wasi'.";
        }

        if (function.Http.Any(http => http.IsCgi))
        {
            yield return "'answer: cgi', but a script sets headers through its context. Remove 'answer'.";
        }

        if (function.Http.Any(http => http.Stream > StreamMode.Off))
        {
            yield return "'stream', but a script receives and returns whole values. Remove 'stream'.";
        }
    }

    private static string Locate(FunctionManifest function) =>
        (function.Line == 0 ? "" : $"Manifest line {function.Line}: ")
        + $"The function '{function.Name}'";
}
