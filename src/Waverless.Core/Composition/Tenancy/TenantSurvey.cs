using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Tenancy;

/// <summary>Refuses a version whose tenants would not find some of the stored keys.</summary>
/// <remarks>The keys are read only if the version's patterns differ from the recorded ones.</remarks>
internal sealed class TenantSurvey(LayoutStore store, AppManifest version)
{
    private static readonly KvKey Key = "layout/tenants";

    private readonly KeyClasses? _classes = KeyClasses.Of(version);

    /// <summary>Returns whether this node owns a partition.</summary>
    public Func<PartitionId, bool> IsServed { get; init; } = static _ => true;

    /// <param name="known">Layout of the data, for a store without a plan. Null if it is unknown.</param>
    /// <param name="isDeployed">Whether to record the patterns, because the version will write.</param>
    /// <exception cref="AppRejectedException">The message names a key.</exception>
    public async Task CheckAsync(PartitionLayout? known, bool isDeployed)
    {
        var record = await store.GetAsync(0, KeyArea.System, Key);
        var before = record is { } found
            ? Encoding.UTF8.GetString(found.Value.Span).Split('\n')
            : null;
        var after = _classes
            ?.Rules.Select(rule => rule.Pattern.Text)
            .Append(TenantKeys.Prefix)
            .ToHashSet();
        if (after?.SetEquals(before ?? []) ?? before is null)
        {
            return;
        }

        var layout = (await store.ReadPlanAsync())?.Layout ?? known;
        var count = layout?.Count ?? (version.IsManaged ? 1 : version.Partitions);
        for (var number = 0; number < count; number++)
        {
            if (
                (
                    await FindErrorAsync(
                        number,
                        isOnlyAdded: before is not null && after?.IsSupersetOf(before) == true
                    )
                    ?? (
                        before is null || after is null
                            ? await new TenantWorkSurvey(store, version, number).FindErrorAsync(
                                layout?.IsKeyed == true,
                                IsServed(store.IdOf(number))
                            )
                            : null
                    )
                ) is
                { } error
            )
            {
                throw new AppRejectedException(
                    version.Name,
                    AppRejectionCode.ManifestInvalid,
                    [error]
                );
            }
        }

        if (isDeployed)
        {
            await SaveAsync(after);
        }
    }

    /// <summary>Returns a key that has no tenant and is not shared, or null.</summary>
    public async Task<string?> FindOrphanAsync(int number)
    {
        var ofTenants = KvRange.Prefix(TenantKeys.Prefix);
        return await FindAsync(number, new(default, ofTenants.From, int.MaxValue))
            ?? await FindAsync(number, new(ofTenants.To, default, int.MaxValue));
    }

    private async Task SaveAsync(HashSet<string>? patterns)
    {
        var commit = LayoutStore.NewCommit();
        if (patterns is null)
        {
            commit.Delete(Key.Span, KeyArea.System);
        }
        else
        {
            commit.Put(
                Key.Span,
                Encoding.UTF8.GetBytes(string.Join('\n', patterns)),
                KeyArea.System
            );
        }

        await store.CommitAsync(0, commit);
    }

    private async Task<string?> FindErrorAsync(int number, bool isOnlyAdded)
    {
        if (_classes is null)
        {
            return (await ListAsync(number)).Min is { } owner
                ? $"The tenant '{PartitionKeyText.Display(owner)}' has keys, but this version has no "
                    + "tenants. Call UseTenants without Except for the app, or erase the tenants first."
                : null;
        }

        if (!isOnlyAdded && await FindOrphanAsync(number) is { } orphan)
        {
            return $"The stored key {orphan} has no tenant and is not shared, so no code would find it. In "
                + $"UseTenants, call Share(\"{version.Name}\", pattern) or Except(\"{version.Name}\"). "
                + "Or export the data, delete it, and import it as a tenant.";
        }

        foreach (var tenant in await ListAsync(number))
        {
            foreach (var (pattern, _) in _classes.Rules)
            {
                byte[] prefix = [.. TenantKeys.PrefixOf(tenant), .. pattern.LiteralPrefix];
                if (await FindAsync(number, KvRange.Prefix(new(prefix))) is { } hidden)
                {
                    return $"The stored key {hidden} would be hidden from its tenant. Remove "
                        + "the new Share or partition key of its pattern, or delete these keys first.";
                }
            }
        }

        return null;
    }

    private ValueTask<SortedSet<string>> ListAsync(int number) =>
        TenantDirectory.ListAsync(
            [PartitionRule.OfTenants],
            range => store.ScanAsync(number, KeyArea.Data, range)
        );

    // Index entries are found with their entities, and the state of an empty index is no data.
    private ValueTask<string?> FindAsync(int number, KvRange range) =>
        store
            .AllAsync(number, KeyArea.Data, range)
            .Where(entry =>
                !_classes!.IsReachable(entry.Key.Span)
                && !DerivedKeys.Contains(TenantKeys.Local(entry.Key.Span))
            )
            .Select(entry => KeyText.Format(entry.Key.Span))
            .FirstOrDefaultAsync();
}
