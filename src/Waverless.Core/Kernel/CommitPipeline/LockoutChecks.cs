using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv.Messages;
using Waverless.Kv.Transfer;

namespace Waverless.Kv;

/// <summary>Refuses access to a closed tenant from another tenant, or from none.</summary>
internal static class LockoutChecks
{
    /// <summary>Returns the rejection of a bound message, or null.</summary>
    public static CommitResult? RefuseClosed(
        this CommitPipeline commits,
        string app,
        Message message,
        in WorkContext sender
    ) =>
        commits.Lockouts.WereUsed
        && commits.Lockouts.FindRefusal(
            message.Resolve(app).App,
            message.ContextWith(commits.Catalog, app, sender).Baggage.Tenant
        )
            is { } reason
            ? CommitResult.Rejected(CommitRejection.Unavailable, reason)
            : null;

    /// <summary>Returns the partition in which to read a stored key.</summary>
    /// <exception cref="StorageException">The key's app or tenant is closed.</exception>
    public static PartitionId OpenPartitionOf(
        this CommitPipeline commits,
        string app,
        ReadOnlySpan<byte> key
    ) =>
        commits.FindLockout(app, key) is { } reason
            ? throw new StorageException(StorageError.Unavailable, reason)
            : commits.PartitionOf(app, key);

    /// <summary>Returns why a stored key cannot be used, or null.</summary>
    public static string? FindLockout(
        this CommitPipeline commits,
        string app,
        ReadOnlySpan<byte> key
    ) =>
        commits.Lockouts is { WereUsed: true, Active.Count: > 0 } lockouts
            ? lockouts.FindRefusal(app, TenantOf(commits, app, key))
            : null;

    /// <summary>Returns why a scan of stored keys can have read part of an import, or null.</summary>
    public static string? FindImport(
        this CommitPipeline commits,
        PartitionId partition,
        KvRange range,
        long began
    )
    {
        foreach (var import in commits.Lockouts.ImportsSince(began))
        {
            if (
                import.Scope.Matches(partition.App, null)
                && (
                    import.Scope.Tenant is not { } tenant
                    || (
                        commits.SystemCommits.Tenants?.RulesOf(commits.Catalog, partition.App)
                            is { } rules
                        && AppLayouts
                            .Of(commits.Catalog, partition.App)
                            .Stored.IdOfValue(tenant)
                            .Number == partition.Number
                        && rules.CanContain(range.From.Span, range.To.Span, tenant)
                    )
                )
            )
            {
                return import.Reason;
            }
        }

        return null;
    }

    /// <summary>Returns the import since a version that covers a stored key, or null.</summary>
    public static Lockout? FindImport(
        this CommitPipeline commits,
        string app,
        ReadOnlySpan<byte> key,
        long began
    ) =>
        commits.Lockouts.ImportsSince(began) is [] || app == PartitionId.MetadataApp
            ? null
            : commits.Lockouts.FindImport(app, TenantOf(commits, app, key), began);

    /// <summary>Ends a watch before a change that can be part of an import.</summary>
    /// <param name="commits">The node's pipeline.</param>
    /// <param name="app">App of the watch.</param>
    /// <param name="key">The stored key. Empty to check only for an import of the whole app.</param>
    /// <param name="began">The version of the lockouts at the start of the watch.</param>
    public static void EndWatchIfImported(
        this CommitPipeline commits,
        string app,
        KvKey key,
        long began
    )
    {
        if (commits.FindImport(app, key.Span, began) is { } import)
        {
            throw new StorageException(
                StorageError.Compacted,
                $"watch: an import changed the {import.Scope}. Read the keys again and start a new watch."
            );
        }
    }

    /// <summary>Fails a scan whose page has a stored key of a closed tenant.</summary>
    public static ValueTask<KvPage> IfOpenAsync(
        this CommitPipeline commits,
        string app,
        ValueTask<KvPage> reading
    ) => commits.Lockouts.Active.Count > 0 ? CheckAsync(commits, app, reading) : reading;

    private static string TenantOf(CommitPipeline commits, string app, ReadOnlySpan<byte> key) =>
        commits.SystemCommits.Tenants?.RulesOf(commits.Catalog, app) is { } rules
            ? Encoding.UTF8.GetString(rules.ValueIn(key))
            : "";

    private static async ValueTask<KvPage> CheckAsync(
        CommitPipeline commits,
        string app,
        ValueTask<KvPage> reading
    )
    {
        var page = await reading;
        foreach (var entry in page.Entries)
        {
            commits.OpenPartitionOf(app, entry.Key.Span);
        }

        return page;
    }
}
