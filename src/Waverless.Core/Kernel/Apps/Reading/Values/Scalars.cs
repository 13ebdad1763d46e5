using System.Globalization;

namespace Waverless.Apps.Reading;

/// <summary>
/// Reads single values. For an invalid value, adds an error and returns null.
/// </summary>
internal sealed class Scalars(ErrorList errors)
{
    public string? Text(YamlEntry? entry, string expected)
    {
        if (entry is null)
        {
            return null;
        }

        if (entry.Value is YamlScalar { IsNull: false } scalar)
        {
            return scalar.Value;
        }

        Reject(entry, expected);
        return null;
    }

    public int? Integer(YamlEntry? entry, int min, int max)
    {
        var expected = $"a whole number from {min} to {max}";
        if (Text(entry, expected) is not { } text)
        {
            return null;
        }

        var styles = NumberStyles.AllowLeadingSign;
        if (
            int.TryParse(text, styles, CultureInfo.InvariantCulture, out var number)
            && number >= min
            && number <= max
        )
        {
            return number;
        }

        Reject(entry!, expected);
        return null;
    }

    public long? Size(YamlEntry? entry, long min, long max)
    {
        if (Text(entry, SizeSyntax.Expected) is not { } text)
        {
            return null;
        }

        var size = SizeSyntax.Parse(text);
        if (size is null || size < min || size > max)
        {
            var (least, most) = (SizeSyntax.Format(min), SizeSyntax.Format(max));
            Reject(entry!, $"{SizeSyntax.Expected}, from {least} to {most}");
            return null;
        }

        return size;
    }

    public TimeSpan? Duration(YamlEntry? entry, TimeSpan min, TimeSpan max)
    {
        if (Text(entry, DurationSyntax.Expected) is not { } text)
        {
            return null;
        }

        var duration = DurationSyntax.Parse(text);
        if (duration is null || duration < min || duration > max)
        {
            var (least, most) = (DurationSyntax.Format(min), DurationSyntax.Format(max));
            var hint =
                text.Contains(':', StringComparison.Ordinal)
                && DurationSyntax.FindAmbiguity(text) is { } reason
                    ? $", not '{text}', {reason}"
                    : "";
            Reject(entry!, $"{DurationSyntax.Expected}, from {least} to {most}{hint}");
            return null;
        }

        return duration;
    }

    /// <summary>
    /// Reads one of the given words and returns its index. Null if the entry is missing or invalid.
    /// </summary>
    public int? Word(YamlEntry? entry, params ReadOnlySpan<string> words)
    {
        var expected = string.Join(" or ", words.ToArray());
        if (Text(entry, expected) is not { } text)
        {
            return null;
        }

        // YAML has three spellings of each boolean.
        var index = words.IndexOf(
            text switch
            {
                "True" or "TRUE" => "true",
                "False" or "FALSE" => "false",
                _ => text,
            }
        );
        if (index >= 0)
        {
            return index;
        }

        Reject(entry!, expected);
        return null;
    }

    /// <summary>
    /// Returns whether a key without a value, such as <c>rpc:</c>, is present.
    /// </summary>
    public bool Flag(YamlEntry? entry)
    {
        if (entry is null)
        {
            return false;
        }

        if (entry.Value is YamlScalar { IsNull: true })
        {
            return true;
        }

        Reject(entry, $"no value after '{entry.Name}:'");
        return false;
    }

    private void Reject(YamlEntry entry, string expected) =>
        errors.Add(entry.Value, $"'{entry.Name}' is {entry.Value.Kind}", expected);
}
