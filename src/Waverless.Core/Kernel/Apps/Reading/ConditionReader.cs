using System.Collections.Immutable;
using System.Globalization;

namespace Waverless.Apps.Reading;

/// <summary>
/// Reads <c>condition: {kv_set: N}</c>. N is an index into the function's <c>kvs</c>.
/// </summary>
internal sealed class ConditionReader(
    ManifestContext context,
    ImmutableArray<KeyPatternGrant> grants
)
{
    public ImmutableArray<KeyTrigger> Read(YamlEntry? condition, out KeySet? set)
    {
        set = null;
        if (condition is null)
        {
            return [];
        }

        var known = ManifestKeys.Condition;
        var fields = Fields.Of(condition.Value, known, "'condition'", context.Errors);
        if (fields.Entries.IsEmpty && condition.Value is YamlScalar { IsNull: true })
        {
            context.Errors.Add(condition.Key, "'condition' is empty", Fields.List(known));
        }

        var triggers = ImmutableArray.CreateBuilder<KeyTrigger>();
        foreach (var entry in fields.Entries)
        {
            if (KindOf(entry.Name) is { } kind && Grant(entry) is { } grant)
            {
                triggers.Add(new KeyTrigger(kind, grant.Pattern) { Line = entry.Key.Line });
            }
        }

        set = ReadSet(fields);
        return triggers.ToImmutable();
    }

    /// <summary>
    /// Returns the item of <c>kvs</c> at the index that an entry specifies. Adds an error and returns
    /// null if the index is not valid.
    /// </summary>
    public KeyPatternGrant? Grant(YamlEntry entry)
    {
        if (grants.IsEmpty)
        {
            context.Errors.Add(
                entry.Value,
                $"'{entry.Name}' is an index into 'kvs', but the function has no key patterns",
                "a pattern under 'kvs'"
            );
            return null;
        }

        var expected =
            $"an index from 0 to {grants.Length - 1}, because 'kvs' contains "
            + (grants.Length == 1 ? "1 pattern" : $"{grants.Length} patterns");
        if (context.Scalars.Text(entry, expected) is not { } text)
        {
            return null;
        }

        var culture = CultureInfo.InvariantCulture;
        if (
            int.TryParse(text, NumberStyles.AllowLeadingSign, culture, out var index)
            && index >= 0
            && index < grants.Length
        )
        {
            return grants[index];
        }

        var name = ((YamlScalar)entry.Value).Kind;
        context.Errors.Add(entry.Value, $"'{entry.Name}' is {name}", expected);
        return null;
    }

    private KeySet? ReadSet(Fields fields)
    {
        if (fields["kv_all"] is not { } all)
        {
            if (
                (fields["count"] ?? fields["count_key"] ?? fields["across_partitions"]) is
                { } unused
            )
            {
                context.Errors.Add(
                    unused.Key,
                    $"'{unused.Name}' has no effect alone",
                    "also 'kv_all'"
                );
            }

            return null;
        }

        if (all.Value is not YamlSequence list)
        {
            context.Errors.Add(
                all.Value,
                $"'kv_all' is {all.Value.Kind}",
                "a list of indexes into 'kvs'"
            );
            return null;
        }

        var patterns = list
            .Items.Select(item => Grant(all with { Value = item })?.Pattern)
            .ToList();
        var set = new KeySet(
            [.. patterns.OfType<KeyPattern>()],
            context.Scalars.Integer(fields["count"], 1, int.MaxValue),
            fields["count_key"] is { } key ? Grant(key)?.Pattern : null
        );
        if (!patterns.Contains(null) && KeySetRules.FindError(set) is { } reason)
        {
            context.Errors.Add(all.Key, $"The set of keys {reason}");
        }

        var isAcross = context.Scalars.Word(fields["across_partitions"], "false", "true") == 1;
        return isAcross ? set.Across() : set;
    }

    private static KeyTriggerKind? KindOf(string key) =>
        key switch
        {
            "kv_set" => KeyTriggerKind.Set,
            "kv_new" => KeyTriggerKind.New,
            "kv_delete" => KeyTriggerKind.Delete,
            _ => null,
        };
}
