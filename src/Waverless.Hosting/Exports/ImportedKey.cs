using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Hosting.Exports;

/// <summary>The stored form of a key or blob line.</summary>
/// <param name="Partition">Partition of the key.</param>
/// <param name="Entry">The stored key and its value.</param>
/// <param name="Prefix">The tenant's prefix in the stored key, which its index keys have too.</param>
/// <param name="Kind">Type of the entity. Null for another value.</param>
/// <param name="Indexes">Keys of the entity's index entries, without the prefix.</param>
internal sealed record ImportedKey(
    PartitionId Partition,
    KvEntry Entry,
    KvKey Prefix,
    EntityKind? Kind,
    KvKey[] Indexes
)
{
    /// <summary>The entry and its index entries.</summary>
    public IEnumerable<KvEntry> Entries =>
        Indexes.Select(key => Entry with { Key = Prefixed(key) }).Prepend(Entry);

    /// <exception cref="InvalidDataException">The key or its value is not valid in the target.</exception>
    public static ImportedKey Of(ScopeStore store, StoredApp app, ImportLine line)
    {
        var (key, limits) = (ToStored(store, app, line), store.Node.Commits.Limits);
        var prefix = app.Rules is null ? 0 : TenantKeys.PrefixLength(key.Span);
        var entry = new KvEntry(
            new(key.Utf8[prefix..]),
            line.Type == "blob" ? default : line.Value,
            0,
            line.DeadlineMs
        );
        if (
            DerivedKeys.Contains(entry.Key.Span)
            || BlobDescriptor.Decode(entry.Value.Span) is not null
        )
        {
            throw line.Error(
                $"'{line.Key}' belongs to an index, or refers to a stored blob. Remove the line."
            );
        }

        var kind =
            line.Type == "blob" || entry.Value.Length > limits.ValueBytesMax
                ? null
                : FindKind(store.Node.Parts.Entities.Find(app.Name), entry, line);
        entry = kind?.Normalize(entry) ?? entry;
        var imported = new ImportedKey(
            app.IdOf(app.Layout.PartitionOf(key.Span)),
            entry with
            {
                Key = key,
            },
            new(key.Utf8[..prefix]),
            kind,
            kind?.FindIndexKeys(entry, out _) ?? []
        );
        var longest = entry.Key.Span.IsEmpty
            ? default
            : imported.Entries.MaxBy(one => one.Key.Span.Length).Key;
        return longest.Span.IsEmpty || longest.Span.Length > limits.KeyBytesMax
                ? throw line.Error(KvRejection.KeyLength(longest.Span, limits.KeyBytesMax).Reason!)
            : entry.Value.Length > limits.ValueBytesMax
                ? throw line.Error(
                    KvRejection
                        .ValueLength(entry.Key.Span, entry.Value.Length, limits.ValueBytesMax)
                        .Reason + " Use a blob."
                )
            : imported;
    }

    public KvKey Prefixed(KvKey key) => new((byte[])[.. Prefix.Span, .. key.Span]);

    private static EntityKind? FindKind(AppEntities? entities, KvEntry entry, ImportLine line)
    {
        foreach (
            var kind in (entities?.Kinds ?? []).Where(one =>
                one.Pattern.Matches(entry.Key.Span) && entities!.Find(one.Area) == one
            )
        )
        {
            if (kind.FindIndexKeys(entry, out var error) is not null)
            {
                return
                    EntityVersion.Of(entry.Value.Span) == EntityVersion.First
                    && kind.Version > EntityVersion.First
                    && entry.Value.Span.IndexOf("\"~version\""u8) >= 0
                    ? throw line.Error(
                        $"The JSON of {kind.Name} must begin with {{\"~version\":, without spaces."
                    )
                    : kind;
            }

            if (!KeyOwnership.CanBeForeign(kind.Pattern, entry.Key.Span) || kind.IsEntity(entry))
            {
                throw line.Error(
                    $"The value of '{entry.Key}' is not a valid {kind.Name}. Correct or remove the line. "
                        + error
                );
            }
        }

        return null;
    }

    private static KvKey ToStored(ScopeStore store, StoredApp app, ImportLine line)
    {
        var (key, tenant) = (line.Key, store.Scope.Tenant);
        if (app.Rules is null)
        {
            return tenant is null
                ? key
                : throw line.Error(
                    $"App '{app.Name}' has no tenants. Import its keys into the app."
                );
        }

        var classes =
            store.Node.Catalog.Current.Apps.GetValueOrDefault(app.Name)?.KeyClasses
            ?? store.Node.Parts.Contexts.Tenants!.ClassesOf(app.Name)!;
        if (tenant is null)
        {
            return classes.IsReachable(key.Span)
                ? key
                : throw line.Error(
                    $"The key '{key}' is not shared and has no tenant. Import the file into a tenant."
                );
        }

        return classes.Of(key.Span) switch
        {
            _ when key.Span.StartsWith("~tenant/"u8) => throw line.Error(
                $"The key '{key}' is reserved. Omit '{TenantKeys.Prefix}' and the tenant."
            ),
            KeyClass.Private => new((byte[])[.. TenantKeys.PrefixOf(tenant), .. key.Span]),
            KeyClass.Named
                when new RecordOwner(tenant, app.Rules, store.Plugins).OwnsKey(key.Span) => key,
            _ => throw line.Error(
                $"The key '{key}' is shared or names another tenant. Change or remove the line."
            ),
        };
    }
}
