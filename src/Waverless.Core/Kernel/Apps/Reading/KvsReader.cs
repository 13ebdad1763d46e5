using System.Collections.Immutable;

namespace Waverless.Apps.Reading;

/// <summary>Reads <c>kvs: {pattern: [operations]}</c>.</summary>
internal sealed class KvsReader(ManifestContext context, string function)
{
    private readonly ImmutableArray<KeyPatternGrant>.Builder _grants =
        ImmutableArray.CreateBuilder<KeyPatternGrant>();

    private readonly ImmutableArray<KeyTrigger>.Builder _triggers =
        ImmutableArray.CreateBuilder<KeyTrigger>();

    /// <summary>Maximum number of key patterns per function.</summary>
    public const int PatternsMax = 64;

    /// <summary>Reads the key patterns of a function.</summary>
    /// <param name="kvs">Entry with the patterns. Null if there is none.</param>
    /// <param name="sorted">
    /// Whether to sort the patterns by their text. The legacy manifest format refers to a pattern by
    /// its index in the sorted list.
    /// </param>
    public DeclaredKeys Read(YamlEntry? kvs, bool sorted)
    {
        if (kvs is null)
        {
            return DeclaredKeys.None;
        }

        if (kvs.Value is not YamlMapping mapping)
        {
            const string Expected = "a mapping of key patterns to lists of operations";
            context.Errors.Add(kvs.Value, $"'kvs' is {kvs.Value.Kind}", Expected);
            return DeclaredKeys.None;
        }

        if (mapping.Entries.Length > PatternsMax)
        {
            var count = mapping.Entries.Length;
            context.Errors.Add(mapping, $"'kvs' has {count} patterns", $"at most {PatternsMax}");
            return DeclaredKeys.None;
        }

        foreach (var entry in mapping.Entries)
        {
            ReadPattern(entry);
        }

        if (sorted)
        {
            _grants.Sort((a, b) => string.CompareOrdinal(a.Pattern.Text, b.Pattern.Text));
        }

        return new DeclaredKeys(_grants.ToImmutable(), _triggers.ToImmutable());
    }

    private void ReadPattern(YamlEntry entry)
    {
        // Use a dummy pattern in place of an invalid one, so that later patterns keep their indices.
        var pattern = context.ParsePattern(entry.Key, foreign: true) ?? InvalidPattern;
        var (operations, placeholder) = (entry.Value, (int?)null);
        if (entry.Value is YamlMapping)
        {
            var fields = Fields.Of(entry.Value, ManifestKeys.Kv, "A key pattern", context.Errors);
            placeholder = ReadPlaceholder(fields["partition"], pattern);
            operations = fields["ops"]?.Value;
        }

        var allowed = operations is null
            ? ReportNoOperations(entry)
            : ReadOperations(operations, pattern);
        _grants.Add(
            new KeyPatternGrant(pattern, allowed)
            {
                Line = entry.Key.Line,
                PartitionPlaceholder = placeholder,
            }
        );
    }

    private static KeyPattern InvalidPattern { get; } = KeyPattern.Parse("invalid");

    private KeyOperations ReportNoOperations(YamlEntry entry)
    {
        context.Errors.Add(entry.Value, $"{entry.Key.Kind} has no operations", "ops: [...]");
        return KeyOperations.None;
    }

    private int? ReadPlaceholder(YamlEntry? entry, KeyPattern pattern)
    {
        if (entry is null)
        {
            return null;
        }

        if (pattern.App is not null)
        {
            const string Reason = "Only the app that owns a key can determine the key's partition";
            context.Errors.Add(entry.Key, Reason);
            return null;
        }

        if (pattern.PlaceholderCount == 0)
        {
            const string Reason = "A pattern without placeholders cannot determine a partition";
            context.Errors.Add(entry.Key, Reason);
            return null;
        }

        return context.Scalars.Integer(entry, 0, pattern.PlaceholderCount - 1);
    }

    private KeyOperations ReadOperations(YamlNode node, KeyPattern pattern)
    {
        if (node is not YamlSequence list)
        {
            context.Errors.Add(node, $"The operations are {node.Kind}", Expected);
            return KeyOperations.None;
        }

        var operations = KeyOperations.None;
        foreach (var item in list.Items)
        {
            operations |= ReadOperation(item, pattern);
        }

        return operations;
    }

    private KeyOperations ReadOperation(YamlNode item, KeyPattern pattern)
    {
        var (word, details) = item switch
        {
            YamlScalar scalar => (scalar, null),
            YamlMapping { Entries: [var only] } => (only.Key, only.Value),
            _ => (null, (YamlNode?)null),
        };
        if (word is not null && TriggerKind(word.Value) is { } kind)
        {
            var condition = ReadCondition(details);
            _triggers.Add(
                new KeyTrigger(kind, pattern) { Condition = condition, Line = word.Line }
            );
            return KeyOperations.None;
        }

        if (details is null && word is not null && Operation(word.Value) is { } operation)
        {
            return operation;
        }

        var guess = word is null ? null : Suggestion.For(word.Value, Words);
        var kindOfItem = word?.Kind ?? item.Kind;
        context.Errors.Add(
            item,
            $"{kindOfItem} is not an operation",
            guess is null ? Expected : $"{Expected}; did you mean '{guess}'?"
        );
        return KeyOperations.None;
    }

    private string? ReadCondition(YamlNode? details)
    {
        if (details is null)
        {
            return null;
        }

        var known = ManifestKeys.TriggerOperation;
        var fields = Fields.Of(details, known, "A trigger", context.Errors);
        var name = context.Scalars.Text(fields["condition"], "the name of a function");
        if (name is not null)
        {
            context.Conditions.Add(((YamlScalar)fields["condition"]!.Value, function));
        }

        return name;
    }

    /// <summary>
    /// Returns the operation for a word, or null if the word is not an operation.
    /// </summary>
    public static KeyOperations? Operation(string word) =>
        word switch
        {
            "get" or "read" => KeyOperations.Get,
            "set" or "write" => KeyOperations.Set,
            "delete" => KeyOperations.Delete,
            _ => null,
        };

    private static KeyTriggerKind? TriggerKind(string word) =>
        word switch
        {
            "trigger_by_write" => KeyTriggerKind.Set,
            "trigger_by_new" => KeyTriggerKind.New,
            _ => null,
        };

    private static ImmutableArray<string> Words { get; } =
    [.. ManifestKeys.Operations, .. ManifestKeys.TriggerOperations];

    private static string Expected => $"a list of {Fields.List(Words)}";
}

/// <summary>
/// The grants and key triggers declared in a function's <c>kvs</c>.
/// </summary>
internal sealed record DeclaredKeys(
    ImmutableArray<KeyPatternGrant> Grants,
    ImmutableArray<KeyTrigger> Triggers
)
{
    public static DeclaredKeys None { get; } = new([], []);
}
