using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Apps.Reading;

namespace Waverless.Scripts.Editing;

/// <summary>Builds, changes and writes the YAML trees of manifests.</summary>
internal static class Yaml
{
    public static YamlMapping Empty { get; } = new([], 1, 1);

    public static YamlScalar Nothing { get; } = new("", IsPlain: true, 1, 1);

    public static YamlScalar Text(string value) => new(value, IsPlain: false, 1, 1);

    public static YamlScalar Number(int value) =>
        Text(value.ToString(CultureInfo.InvariantCulture));

    public static YamlSequence List(params IEnumerable<string> items) =>
        new([.. items.Select(Text)], 1, 1);

    /// <summary>Returns the mapping under a key. Empty if the key has no mapping.</summary>
    public static YamlMapping Child(this YamlMapping mapping, string key) =>
        mapping.Find(key)?.Value as YamlMapping ?? Empty;

    /// <summary>Sets a key. An existing key keeps its position.</summary>
    public static YamlMapping With(this YamlMapping mapping, string key, YamlNode value) =>
        mapping.With(new YamlEntry(mapping.Find(key)?.Key ?? Text(key), value));

    public static YamlMapping With(this YamlMapping mapping, YamlEntry entry) =>
        mapping with
        {
            Entries = mapping.Find(entry.Name) is { } old
                ? mapping.Entries.Replace(old, entry)
                : mapping.Entries.Add(entry),
        };

    /// <summary>Sets all keys of another mapping.</summary>
    public static YamlMapping With(this YamlMapping mapping, YamlMapping other) =>
        other.Entries.Aggregate(mapping, With);

    public static YamlMapping Without(this YamlMapping mapping, string key) =>
        mapping with
        {
            Entries = mapping.Entries.RemoveAll(entry => entry.Name == key),
        };

    /// <summary>Writes a document. No key or value can change the document's structure.</summary>
    public static string Write(YamlMapping root)
    {
        var text = new StringBuilder();
        Write(text, root, 0);
        return text.ToString();
    }

    private static void Write(StringBuilder text, YamlMapping mapping, int indent)
    {
        foreach (var (key, value) in mapping.Entries)
        {
            text.Append(' ', indent).Append(Quote(key.Value)).Append(':');
            if (value is YamlMapping { Entries.IsEmpty: false } nested)
            {
                Write(text.Append('\n'), nested, indent + 2);
            }
            else
            {
                text.Append(value is YamlScalar { IsNull: true } ? "\n" : $" {Inline(value)}\n");
            }
        }
    }

    private static string Inline(YamlNode node) =>
        node switch
        {
            YamlMapping mapping => $"{{{string.Join(", ", mapping.Entries.Select(Inline))}}}",
            YamlSequence list => $"[{string.Join(", ", list.Items.Select(Inline))}]",
            YamlScalar { IsNull: false } scalar => Quote(scalar.Value),
            _ => "null",
        };

    private static string Inline(YamlEntry entry) => $"{Quote(entry.Name)}: {Inline(entry.Value)}";

    private static string Quote(string value) =>
        NameRules.RefuseFunction(value) is null && !(Nothing with { Value = value }).IsNull
            ? value
            : $"\"{string.Concat(value.EnumerateRunes().Select(Escape))}\"";

    private static string Escape(Rune rune) =>
        rune.Value switch
        {
            '"' or '\\' => $"\\{rune}",
            >= ' ' and <= '~' => rune.ToString(),
            _ => rune.IsBmp ? $"\\u{rune.Value:x4}" : $"\\U{rune.Value:x8}",
        };
}
