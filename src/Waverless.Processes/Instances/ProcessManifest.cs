using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Instances;

/// <summary>
/// Reads the process-wide settings from an app's manifest. All functions of the app run in the same
/// process.
/// </summary>
internal static class ProcessManifest
{
    /// <summary>Returns the functions that the node calls through the process protocol.</summary>
    public static IReadOnlyList<string> CalledFunctions(AppManifest manifest) =>
        [.. manifest.Functions.Where(function => !function.IsDirectOnly).Select(f => f.Name)];

    /// <summary>Returns whether any function receives its requests directly through HTTP.</summary>
    public static bool NeedsEndpoint(AppManifest manifest) =>
        manifest.Functions.Any(function => function.IsDirect);

    /// <summary>
    /// Returns the environment variables that have the same value in all functions.
    /// </summary>
    public static IEnumerable<KeyValuePair<string, string>> Variables(AppManifest manifest) =>
        Common(manifest, function => function.Env);

    /// <summary>
    /// Returns the configuration entries that all functions of the app declare with the same value.
    /// </summary>
    public static IEnumerable<Setting> Settings(AppManifest manifest) =>
        Common(manifest, function => function.Config)
            .Select(setting => new Setting { Name = setting.Key, Value = setting.Value });

    private static IEnumerable<KeyValuePair<string, string>> Common(
        AppManifest manifest,
        Func<FunctionManifest, ImmutableSortedDictionary<string, string>> of
    ) =>
        manifest.Functions.IsEmpty
            ? []
            : of(manifest.Functions[0])
                .Where(pair => manifest.Functions.All(function => of(function).Contains(pair)));
}
