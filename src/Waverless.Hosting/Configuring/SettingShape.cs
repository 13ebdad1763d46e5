using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Waverless.Apps.Reading;

namespace Waverless.Hosting;

/// <summary>The form of a configuration key: a value, a collection or a section with known keys.</summary>
internal sealed class SettingShape
{
    private const DynamicallyAccessedMemberTypes Properties =
        DynamicallyAccessedMemberTypes.PublicProperties;

    public static SettingShape Value { get; } = new();

    public static SettingShape Duration { get; } = new();

    /// <summary>A key that its own reader checks.</summary>
    public static SettingShape Any { get; } = new();

    /// <summary>The keys of a section, which ignore case. Null for other forms.</summary>
    public IReadOnlyDictionary<string, SettingShape>? Members { get; private init; }

    /// <summary>The form of all other keys, as in a list. Null if no other key is allowed.</summary>
    public SettingShape? Item { get; private init; }

    public static SettingShape CollectionOf(SettingShape item) => new() { Item = item };

    public static SettingShape SectionOf(
        params IEnumerable<(string Key, SettingShape? Shape)> members
    ) =>
        new()
        {
            Members = members
                .DistinctBy(one => one.Key)
                .Where(one => one.Shape is not null)
                .ToDictionary(one => one.Key, one => one.Shape!, StringComparer.OrdinalIgnoreCase),
        };

    /// <summary>Returns a section with a key for each property of an options class.</summary>
    /// <typeparam name="T">The options class.</typeparam>
    /// <param name="others">Nested sections and further keys. Null removes the key of a property.</param>
    public static SettingShape Of<[DynamicallyAccessedMembers(Properties)] T>(
        params (string Key, SettingShape? Shape)[] others
    ) =>
        SectionOf([
            .. others,
            .. typeof(T)
                .GetProperties()
                .Where(property => property.GetMethod is { IsStatic: false })
                .Select(property => (property.Name, Of(property.PropertyType))),
        ]);

    /// <summary>Returns the form for a section whose own reader rejects unknown keys.</summary>
    public SettingShape WithOtherKeys() => new() { Members = Members, Item = Any };

    /// <summary>Returns the configured keys with their forms. The form of an unknown key is null.</summary>
    public IEnumerable<(IConfigurationSection Key, SettingShape? Shape, SettingShape Parent)> Walk(
        IConfiguration section
    )
    {
        foreach (var key in this == Any ? [] : section.GetChildren())
        {
            var shape = Members?.GetValueOrDefault(key.Key) ?? Item;
            yield return (key, shape, this);
            foreach (var nested in shape?.Walk(key) ?? [])
            {
                yield return nested;
            }
        }
    }

    /// <summary>Returns the section with all durations in the form that the binder reads.</summary>
    public IConfiguration Normalize(IConfiguration section)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, shape, _) in Walk(section))
        {
            if (
                shape == Duration
                && key.Value is { } text
                && DurationSyntax.ParseAsTimeSpan(text) is null
                && DurationSyntax.Parse(text.Trim()) is { } duration
            )
            {
                values[key.Path] = duration.ToString("c", CultureInfo.InvariantCulture);
            }
        }

        if (values.Count == 0)
        {
            return section;
        }

        Copy(section, values);
        var copy = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        return section is IConfigurationSection named ? copy.GetSection(named.Path) : copy;
    }

    private static void Copy(IConfiguration section, Dictionary<string, string?> values)
    {
        foreach (var key in section.GetChildren())
        {
            // The binder distinguishes a null value from a missing one.
            if (
                key.Value is not null
                || (key is ConfigurationSection own && own.TryGetValue(null, out _))
            )
            {
                values.TryAdd(key.Path, key.Value);
            }

            Copy(key, values);
        }
    }

    private static SettingShape Of(Type type) =>
        type == typeof(TimeSpan) || type == typeof(TimeSpan?) ? Duration
        : type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable)) ? CollectionOf(Value)
        : Value;
}

/// <summary>Declares a section that another package reads. That package registers it as a service.</summary>
/// <param name="Name">Key of the section below <c>Waverless</c>.</param>
/// <param name="CreateShape">Returns the form of the section.</param>
internal sealed record PackageSection(string Name, Func<SettingShape> CreateShape);
