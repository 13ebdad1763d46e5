namespace Waverless.Apps.Reading;

/// <summary>Reads <c>debounce: {quiet: T, longest: T}</c>.</summary>
internal static class DebounceReader
{
    public static FunctionDebounce? Read(
        ManifestContext context,
        YamlEntry entry,
        FunctionManifest function
    )
    {
        var fields = Fields.Of(entry.Value, ManifestKeys.Debounce, "'debounce'", context.Errors);
        var max = TimeSpan.FromDays(FunctionDebounce.DaysMax);
        var quiet = context.Scalars.Duration(fields["quiet"], TimeSpan.Zero, max);
        var longest = context.Scalars.Duration(fields["longest"], quiet ?? TimeSpan.Zero, max);
        if (fields["quiet"] is null || fields["longest"] is null)
        {
            const string Reason = "'debounce' needs a quiet period and a longest delay";
            context.Errors.Add(entry.Key, Reason, "for example {quiet: 2s, longest: 30s}");
        }

        if (quiet is null || longest is null)
        {
            return null;
        }

        var debounce = new FunctionDebounce(quiet.Value, longest.Value);
        if (debounce.FindError(function) is var (reason, expected))
        {
            context.Errors.Add(entry.Key, reason, expected);
        }

        return debounce;
    }
}
