using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Tenancy;

/// <summary>Refuses access to a closed tenant by code that has another tenant or none.</summary>
internal static class ClosureChecks
{
    /// <summary>Returns the rejection of a bound message, or null.</summary>
    public static CommitResult? RefuseClosed(
        this CommitPipeline commits,
        string app,
        Message message,
        in WorkContext sender
    ) =>
        commits.Closures.WereUsed
        && commits.Closures.FindRefusal(
            message.Resolve(app).App,
            message.ContextWith(commits.Catalog, app, sender).Baggage.TenantKey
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
        commits.FindClosure(app, key) is { } reason
            ? throw new StorageException(StorageError.Unavailable, reason)
            : commits.PartitionOf(app, key);

    /// <summary>Returns why a stored key cannot be used, or null.</summary>
    public static string? FindClosure(
        this CommitPipeline commits,
        string app,
        ReadOnlySpan<byte> key
    ) =>
        commits.Closures is { WereUsed: true, Active.Count: > 0 } closures
            ? closures.FindRefusal(
                app,
                commits.Quiet.Tenants?.RulesOf(commits.Catalog, app) is { } rules
                    ? Encoding.UTF8.GetString(rules.ValueIn(key))
                    : null
            )
            : null;

    /// <summary>Fails a scan whose page has a stored key of a closed tenant.</summary>
    public static ValueTask<KvPage> IfOpenAsync(
        this CommitPipeline commits,
        string app,
        ValueTask<KvPage> reading
    ) => commits.Closures.Active.Count > 0 ? CheckAsync(commits, app, reading) : reading;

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
