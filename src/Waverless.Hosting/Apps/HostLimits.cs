using System.Collections.Immutable;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Flow;

namespace Waverless.Hosting;

/// <summary>The named limits of a host. Values in the configuration replace the values from code.</summary>
internal sealed class HostLimits
{
    public const string Section = "Limits";

    private static readonly string[] Keys =
    [
        "Rate",
        "Period",
        "Concurrency",
        "PerKey:Rate",
        "PerKey:Period",
        "PerKey:Concurrency",
        "CircuitBreaker:Failures",
        "CircuitBreaker:Pause",
        "CircuitBreaker:PerKey",
    ];

    public List<(string Name, LimitSettings Settings)> InCode { get; } = [];

    /// <summary>One section for each configured limit.</summary>
    public List<IConfigurationSection> Configured { get; } = [];

    /// <summary>Returns the limits, and adds a message to the list for each error.</summary>
    public ImmutableDictionary<string, LimitSettings> Resolve(List<string> defects)
    {
        // Configuration keys are case-insensitive. A limit keeps the spelling of its first declaration.
        var all = new Dictionary<string, LimitSettings>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, settings) in InCode)
        {
            if (!all.TryAdd(name, settings))
            {
                defects.Add($"The limit '{name}' was added twice; expected one call of AddLimit.");
            }
        }

        foreach (var section in Configured)
        {
            try
            {
                all[section.Key] = Read(section, all.GetValueOrDefault(section.Key) ?? new());
            }
            catch (FormatException invalid)
            {
                defects.Add(invalid.Message);
            }
        }

        if (all.Count > LimitSettings.DeclaredMax)
        {
            defects.Add(
                $"The host declares {all.Count} limits; expected at most {LimitSettings.DeclaredMax}. "
                    + "To limit each tenant, use one limit with PerKey."
            );
        }

        return all.ToImmutableDictionary();
    }

    /// <summary>Returns the form of a limit's section.</summary>
    public static SettingShape CreateShape() => ShapeOf(Keys.Select(key => key.Split(':')));

    public static string? FindNameError(string name) =>
        NameRules.RefuseFunction(name) is { } reason
            ? $"The name {reason}; expected {NameRules.Expected}."
            : null;

    private static SettingShape ShapeOf(IEnumerable<string[]> paths) =>
        SettingShape.SectionOf([
            .. from path in paths
            group path[1..] by path[0] into key
            select (
                key.Key,
                key.First() is not [] ? ShapeOf(key)
                : key.Key is "Period" or "Pause" ? SettingShape.Duration
                : SettingShape.Value
            ),
        ]);

    private static LimitSettings Read(IConfigurationSection section, LimitSettings before)
    {
        CheckKeys(section);
        var perKey = section.GetSection("PerKey");
        var rate = ReadRate(section, before.Rate, null);
        var settings = new LimitSettings
        {
            Rate = rate,
            Concurrency = Count(section, "Concurrency") ?? before.Concurrency,
            RatePerKey = ReadRate(perKey, before.RatePerKey, rate?.Period),
            ConcurrencyPerKey = Count(perKey, "Concurrency") ?? before.ConcurrencyPerKey,
            CircuitBreaker = ReadBreaker(
                section.GetSection("CircuitBreaker"),
                before.CircuitBreaker
            ),
        };
        return (FindNameError(section.Key) ?? settings.FindError()) is { } error
            ? throw new FormatException($"{section.Path} is not valid. {error}")
            : settings;
    }

    private static void CheckKeys(IConfigurationSection section)
    {
        var expected = $"expected one of {string.Join(", ", Keys)}.";
        if (!string.IsNullOrEmpty(section.Value))
        {
            throw new FormatException($"{section.Path} has a value without a setting; {expected}");
        }

        foreach (var (key, value) in section.AsEnumerable(makePathsRelative: true))
        {
            if (value is not null && !Keys.Contains(key, StringComparer.OrdinalIgnoreCase))
            {
                throw new FormatException($"{section.Path}:{key} is not a setting; {expected}");
            }
        }
    }

    private static LimitRate? ReadRate(
        IConfigurationSection section,
        LimitRate? before,
        TimeSpan? inherited
    )
    {
        var period = Time(section, "Period") ?? before?.Period;
        return (Count(section, "Rate") ?? before?.Count) is { } count
                ? new(count, period ?? inherited ?? LimitSettings.PeriodDefault)
            : period is null ? null
            : throw Invalid(section, "Rate", "a rate for the period");
    }

    private static CircuitBreakerSettings? ReadBreaker(
        IConfigurationSection section,
        CircuitBreakerSettings? before
    ) =>
        !section.Exists()
            ? before
            : new(
                Count(section, "Failures")
                    ?? before?.Failures
                    ?? throw Invalid(section, "Failures", "a number"),
                Time(section, "Pause")
                    ?? before?.Pause
                    ?? throw Invalid(section, "Pause", "a duration"),
                Flag(section, "PerKey") ?? before?.IsPerKey ?? false
            );

    private static bool? Flag(IConfigurationSection section, string key) =>
        section[key] is not { } text ? null
        : bool.TryParse(text, out var flag) ? flag
        : throw Invalid(section, key, "true or false");

    private static int? Count(IConfigurationSection section, string key) =>
        section[key] is not { } text ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var count) ? count
        : throw Invalid(section, key, "a whole number");

    // A bare number is an error. SettingsCheck reports the other ambiguous forms.
    private static TimeSpan? Time(IConfigurationSection section, string key) =>
        section[key] is not { } text
            ? null
            : DurationSyntax.Parse(text.Trim())
                ?? (
                    text.Contains(':', StringComparison.Ordinal)
                        ? DurationSyntax.ParseAsTimeSpan(text)
                        : null
                )
                ?? throw Invalid(section, key, "a duration such as 00:00:30 or 30s");

    private static FormatException Invalid(
        IConfigurationSection section,
        string key,
        string expected
    ) => new($"{section.Path}:{key} is {section[key] ?? "missing"}; expected {expected}.");
}
