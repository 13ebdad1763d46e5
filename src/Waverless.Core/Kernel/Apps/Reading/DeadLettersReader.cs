using System.Collections.Immutable;

namespace Waverless.Apps.Reading;

/// <summary>
/// Reads a dead-letter trigger, which lists the functions whose dead letters it handles. The listed
/// functions must belong to the same app, because dead letters contain the app's data.
/// </summary>
internal static class DeadLettersReader
{
    /// <summary>
    /// Returns the functions that a dead-letter trigger lists. Empty means all functions of the
    /// app. Null if there is no trigger.
    /// </summary>
    public static ImmutableArray<FunctionAddress>? Read(ManifestContext context, YamlEntry? entry)
    {
        if (entry is null)
        {
            return null;
        }

        if (entry.Value is YamlScalar { IsNull: true })
        {
            return [];
        }

        var names = Lists.Words(context, entry, SendsReader.TargetsMax, Validate);
        foreach (var item in (entry.Value as YamlSequence)?.Items ?? [])
        {
            if (item is YamlScalar name && names.Contains(name.Value))
            {
                context.DeadLetterSources.Add(name);
            }
        }

        return [.. names.Select(name => new FunctionAddress(context.App, name))];
    }

    private static string? Validate(string word) =>
        NameRules.RefuseFunction(word) is null ? null : "the name of a function of this app";
}
