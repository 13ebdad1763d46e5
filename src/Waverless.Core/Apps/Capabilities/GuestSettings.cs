using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>Checks functions for settings that WebAssembly guests do not support.</summary>
internal static class GuestSettings
{
    /// <summary>Rejects an app that uses unsupported settings.</summary>
    /// <param name="package">Package of the app.</param>
    /// <param name="traits">Traits of the runtime that runs the app.</param>
    /// <param name="warn">
    /// Receives a warning for each setting that has no effect. Called only if
    /// <see cref="AppPackage.IsRestored"/> is true. Otherwise, these settings cause the app to be
    /// rejected.
    /// </param>
    /// <exception cref="AppRejectedException">
    /// The app uses unsupported settings. The exception gives a reason for each one.
    /// </exception>
    public static void Check(AppPackage package, AppTraits traits, Action<string> warn)
    {
        if (traits.Kind != InstanceKind.Owned)
        {
            return;
        }

        var functions = package.Manifest.Functions;
        var reasons = functions
            .Where(function => function.Batch is not null)
            .Select(function =>
                $"{FormatLocation(function)} declares 'batch', but its runtime passes only one event to each "
                + "invocation. Remove 'batch'."
            )
            .ToList();
        var ineffective = functions.SelectMany(FindIneffective).ToList();
        if (package.IsRestored)
        {
            ineffective.ForEach(warn);
        }
        else
        {
            reasons.AddRange(ineffective);
        }

        if (reasons.Count > 0)
        {
            throw new AppRejectedException(
                package.Manifest.Name,
                AppRejectionCode.ManifestInvalid,
                reasons
            );
        }
    }

    private static IEnumerable<string> FindIneffective(FunctionManifest function)
    {
        if (!function.Config.IsEmpty)
        {
            yield return $"{FormatLocation(function)} has 'config', which WebAssembly guests cannot read. "
                + "Move the values to 'env'.";
        }

        if (!function.Sends.IsEmpty)
        {
            yield return $"{FormatLocation(function)} has 'sends', but WebAssembly guests cannot send "
                + "messages. Remove 'sends' and write a key that triggers the other function.";
        }

        if (function.ValueAtEvent)
        {
            yield return $"{FormatLocation(function)} has 'value: at_event', but WebAssembly guests receive "
                + "only the key and read its current value; expected 'value: newest'.";
        }
    }

    private static string FormatLocation(FunctionManifest function) =>
        function.Line == 0
            ? $"The function '{function.Name}'"
            : $"Line {function.Line}: The function '{function.Name}'";
}
