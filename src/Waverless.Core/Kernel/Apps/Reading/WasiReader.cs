using System.Collections.Immutable;

namespace Waverless.Apps.Reading;

/// <summary>Reads <c>wasi: {args, clean_env, temp, writable_files}</c>.</summary>
internal static class WasiReader
{
    public static WasiSettings? Read(
        ManifestContext context,
        YamlEntry? entry,
        WasiSettings? defaults
    )
    {
        if (entry is null)
        {
            return defaults;
        }

        defaults ??= WasiSettings.Default;
        var fields = Fields.Of(entry.Value, ManifestKeys.Wasi, "'wasi'", context.Errors);
        return new WasiSettings
        {
            Arguments = fields["args"] is { } list
                ? ReadArguments(context, list)
                : defaults.Arguments,
            HasCleanEnvironment =
                ReadFlag(context, fields["clean_env"]) ?? defaults.HasCleanEnvironment,
            HasWritableFiles =
                ReadFlag(context, fields["writable_files"]) ?? defaults.HasWritableFiles,
            TempBytes =
                context.Scalars.Size(fields["temp"], 0, WasiSettings.TempBytesMax)
                ?? defaults.TempBytes,
        };
    }

    private static bool? ReadFlag(ManifestContext context, YamlEntry? entry) =>
        context.Scalars.Word(entry, "false", "true") is { } word ? word == 1 : null;

    private static ImmutableArray<string> ReadArguments(ManifestContext context, YamlEntry entry)
    {
        if (
            entry.Value is YamlSequence { Items.Length: <= WasiSettings.ArgumentsMax } list
            && list.Items.All(item => item is YamlScalar word && !word.Value.Contains('\0'))
        )
        {
            return [.. list.Items.Cast<YamlScalar>().Select(word => word.Value)];
        }

        context.Errors.Add(
            entry.Value,
            $"'args' is {entry.Value.Kind}",
            $"a list of at most {WasiSettings.ArgumentsMax} text values"
        );
        return [];
    }
}
