using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Entities.Keys;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>Finds the lines whose entities would be read with other values, or not at all.</summary>
/// <remarks>An export has the values that earlier code has stored, so its lines are only reported.</remarks>
internal sealed partial class EntityLines(ScopeStore store)
{
    private (long Line, string Reason)? _first;
    private long _count;

    /// <exception cref="InvalidDataException">A hand-written line does not match its type.</exception>
    public void Check(ImportLine line, ImportedKey key, bool isGenerated)
    {
        if (store.Node.Parts.Entities.Find(key.Partition.App) is not { } entities)
        {
            return;
        }

        var entry = new KvEntry(
            new(key.Entry.Key.Utf8[key.Prefix.Span.Length..]),
            line.Type == "blob" ? default : line.Value,
            0
        );
        if (key.Kind is { } own)
        {
            if (own.FindMismatch(entry) is { } mismatch)
            {
                var hint =
                    EntityVersion.Of(entry.Value.Span) < own.Version
                        ? $" The JSON of the current version begins with {{\"~version\":{own.Version}."
                        : "";
                Add(
                    line,
                    $"The value of '{entry.Key}' is not a valid {own.Name}. {mismatch}{hint}",
                    !isGenerated
                );
            }

            return;
        }

        foreach (var kind in entities.Kinds)
        {
            var isNear = HasPrefixOf(kind, entry.Key);
            if (
                (isNear || !isGenerated)
                && !IsDeclared(key.Partition.App, kind, entry.Key)
                && FindMisplacement(kind, line, entry) is { } reason
            )
            {
                Add(line, reason, isNear && !isGenerated);
                return;
            }
        }
    }

    public void Report()
    {
        if (_first is var (line, reason))
        {
            var logger = store.Node.Parts.Loggers.CreateLogger<EntityLines>();
            LogMismatches(logger, _count, line, reason);
        }
    }

    private static string? FindMisplacement(EntityKind kind, ImportLine line, KvEntry entry)
    {
        if (line.Type == "blob")
        {
            return
                kind.Pattern.Matches(entry.Key.Span)
                && !KeyOwnership.CanBeForeign(kind.Pattern, entry.Key.Span)
                ? $"The key '{entry.Key}' belongs to a {kind.Name}; expected a line of the type 'key'."
                : null;
        }

        return kind.FindOwnKey(entry) is { } expected && expected != entry.Key
            ? $"'key' is '{entry.Key}', under which no query finds this {kind.Name}; expected '{expected}'. "
                + "If the value is a copy, declare its key with Reads or Writes."
            : null;
    }

    /// <summary>Ignores the case and the last separator of the prefix.</summary>
    private static bool HasPrefixOf(EntityKind kind, KvKey key) =>
        kind.Pattern.LiteralPrefix.TrimEnd("_-/:."u8) is var prefix
        && key.Span.Length >= prefix.Length
        && (
            key.Span.StartsWith(prefix) || Ascii.EqualsIgnoreCase(key.Span[..prefix.Length], prefix)
        );

    [LoggerMessage(
        1518,
        LogLevel.Warning,
        "{Count} lines of an import do not match their entity types, and are imported anyway. "
            + "The first is line {Line}: {Reason}"
    )]
    private static partial void LogMismatches(ILogger logger, long count, long line, string reason);

    private bool IsDeclared(string app, EntityKind kind, KvKey key) =>
        store.Node.Catalog.Current.Apps.TryGetValue(app, out var deployed)
        && deployed
            .Manifest.Functions.SelectMany(function => function.Kvs)
            .Select(grant => grant.Pattern)
            .Any(one =>
                !one.LiteralPrefix.IsEmpty && !one.Equals(kind.Pattern) && one.Matches(key.Span)
            );

    private void Add(ImportLine line, string reason, bool isRefused)
    {
        if (isRefused)
        {
            throw line.Error(reason);
        }

        _first ??= (line.Number, reason);
        _count++;
    }
}
