using System.Collections;
using System.Globalization;
using System.Text.RegularExpressions;
using Waverless.Apps;
using Waverless.AspNetCore;
using Waverless.Hosting;
using Waverless.Processes;
using Waverless.Scripts;
using Waverless.Telemetry;

namespace Waverless.Tidy;

/// <summary>docs/reference/settings.md lists every setting of a host with its key and its default.</summary>
public sealed partial class SettingsTests
{
    private static readonly (string Section, object Options)[] Classes =
    [
        ("Waverless", new WaverlessOptions()),
        ("Waverless:Packages", new PackageLimits()),
        ("Waverless:Processes", new ProcessOptions()),
        ("Waverless:Http", new WaverlessHttpOptions()),
        ("Waverless:Telemetry", new TelemetryOptions()),
    ];

    [Fact]
    public void Documented_settings_match_the_code()
    {
        var (code, documented) = (OfCode().ToHashSet(), Documented().ToHashSet());
        Assert.True(
            code.SetEquals(documented),
            $"docs/reference/settings.md lacks rows for: {string.Join("; ", code.Except(documented))}. "
                + $"It has unknown rows for: {string.Join("; ", documented.Except(code))}."
        );
    }

    /// <summary>This table describes its defaults in words, because some depend on the machine.</summary>
    [Fact]
    public void Documented_script_settings_match_the_code() =>
        Assert.Equal(
            typeof(ScriptOptions).GetProperties().Select(property => property.Name).Order(),
            from section in Repository.Text("docs/reference/settings.md").Split("\n## ")
            where section.StartsWith("Scripts\n", StringComparison.Ordinal)
            from row in section.Split("\n| `").Skip(1)
            from key in row.Split("` |")[0].Split("`, `")
            orderby key
            select key
        );

    [Fact]
    public void Released_settings_still_exist() =>
        ReleasedList.Verify("settings.txt", OfCode().Select(setting => setting.Split(" = ")[0]));

    private static IEnumerable<string> OfCode() =>
        (
            from one in Classes
            from property in one.Options.GetType().GetProperties()
            where IsText(property.PropertyType)
            let value = property.GetValue(one.Options)
            select $"{one.Section}:{property.Name} = {TextOf(value)}"
        ).Order(StringComparer.Ordinal);

    private static IEnumerable<string> Documented() =>
        Row()
            .Matches(Repository.Text("docs/reference/settings.md"))
            .Select(row => $"{row.Groups[1].Value} = {row.Groups[2].Value}")
            .Order(StringComparer.Ordinal);

    /// <summary>
    /// Returns whether a configuration value can represent the type. Others are set in code.
    /// </summary>
    private static bool IsText(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.IsPrimitive
            || type.IsEnum
            || type == typeof(string)
            || type == typeof(TimeSpan)
            || type == typeof(Uri)
            || typeof(IEnumerable).IsAssignableFrom(type);
    }

    /// <summary>Formats a default value like a configuration value.</summary>
    private static string TextOf(object? value) =>
        value switch
        {
            string text => text,
            bool flag => flag ? "true" : "false",
            IEnumerable list => string.Join(", ", list.Cast<object>().DefaultIfEmpty("none")),
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) is { Length: > 0 } text
                ? text
                : "none",
        };

    [GeneratedRegex(@"^\| `(Waverless:[\w:]+)` \| `?([^|`]+?)`? \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
