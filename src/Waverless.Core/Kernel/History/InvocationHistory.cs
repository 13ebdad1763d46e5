using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.History;

/// <summary>Finds the entries of a history.</summary>
internal interface IHistoryReader
{
    /// <inheritdoc cref="IHistoryStore.FindGap"/>
    string? FindGap() => null;

    /// <summary>Returns a page of entries, newest first.</summary>
    ValueTask<HistoryPage> ListAsync(HistoryFilter filter);

    /// <summary>Returns the entry with the given id, or null if it is not stored.</summary>
    ValueTask<HistoryEntry?> FindAsync(HistoryId id);
}

/// <summary>
/// Reads the history of the invocations that have ended on this node. Thread-safe. Reads run on the
/// caller's thread and do not block invocations.
/// </summary>
internal sealed class InvocationHistory(IHistoryStore store, HistoryQueue queue) : IHistoryReader
{
    /// <summary>The failures of all nodes. Null unless the cluster has a database.</summary>
    public SharedHistory? Shared { get; init; }

    /// <summary>Null if no invocations are recorded.</summary>
    public RecentErasures? Erasures { get; init; }

    /// <summary>Null if the host has no tenants.</summary>
    public IAppsWithTenants? Tenants { get; init; }

    /// <summary>The deployed apps. Null if the history belongs to no node.</summary>
    public AppCatalog? Catalog { get; init; }

    /// <summary>Hides the invocations of apps whose data was deleted. Null to hide none.</summary>
    public IReadOnlyDictionary<string, AppRemoval>? Removals { get; init; }

    public string? FindGap() => store.FindGap();

    /// <summary>Shows in health that searches omit files, until the files are readable or deleted.</summary>
    public void WatchGaps(BackgroundTasks tasks)
    {
        const string Subject = "invocation history";
        string? shown = null;
        if (Report())
        {
            tasks.Recheck(() => Task.FromResult(Report()));
        }

        bool Report()
        {
            if (FindGap() is not { } gap)
            {
                tasks.Health.Clear(HistoryWork.HistoryRead, Subject);
                return false;
            }

            if (gap != shown)
            {
                tasks.Health.GiveUp(HistoryWork.HistoryRead, Subject, shown = gap);
            }

            return true;
        }
    }

    /// <summary>
    /// Returns a page of entries, newest first. Includes all invocations that have ended before the
    /// call.
    /// </summary>
    public async ValueTask<HistoryPage> ListAsync(HistoryFilter filter)
    {
        await queue.FlushAsync();
        var search = new PageSearch(filter);
        Read(search);
        return search.ToPage();
    }

    /// <summary>Returns the entry with the given id, or null if it is not stored.</summary>
    public async ValueTask<HistoryEntry?> FindAsync(HistoryId id)
    {
        await queue.FlushAsync();
        var search = new EntrySearch(id);
        Read(search);
        return search.Found;
    }

    /// <summary>
    /// Waits until the entries of all invocations that have already ended are stored.
    /// </summary>
    public Task FlushAsync() => queue.FlushAsync();

    /// <summary>Removes the hidden invocations from this node's files.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public async Task OverwriteDeletedAsync()
    {
        await queue.FlushAsync();
        store.Overwrite(record => IsDeleted(record, Removals!) ? [] : null);
    }

    /// <summary>Removes the details of the invocations that may have used a key of an app.</summary>
    /// <param name="app">The key's app.</param>
    /// <param name="key">The key.</param>
    /// <param name="users">The apps that can use the key.</param>
    /// <exception cref="IOException">The disk has failed.</exception>
    public Task EraseAsync(string app, KvKey key, IEnumerable<string> users)
    {
        var name = Encoding.UTF8.GetBytes(app);
        var own = UsedKeys.Of(key.Span);
        var qualified = UsedKeys.Of(QualifiedKey.Of(app, key.Span));
        var unknown = UsedKeys.OfWholeApp(app);
        return EraseAsync(
            users,
            head =>
                head.Keys is not { } keys
                || keys.MayContain(qualified)
                || keys.MayContain(unknown)
                || (keys.MayContain(own) && head.App.SequenceEqual(name))
        );
    }

    /// <summary>Removes the details of selected invocations of some apps.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public async Task EraseAsync(
        IEnumerable<string> apps,
        Predicate<HistoryRecordHeader> isSelected
    )
    {
        byte[][] names = [.. apps.Select(Encoding.UTF8.GetBytes)];
        await ReplaceAsync(record => HasUsed(new(record)) ? HistoryCodec.Erase(record) : null);

        bool HasUsed(HistoryRecordHeader head) =>
            head is { IsSupported: true, IsRedacted: false }
            && IsUser(head.App)
            && isSelected(head);

        bool IsUser(ReadOnlySpan<byte> candidate)
        {
            foreach (var user in names)
            {
                if (candidate.SequenceEqual(user))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>Deletes the invocations of the tenant with a hash that began before a time.</summary>
    /// <remarks>Also deletes the invocations whose tenant is unknown.</remarks>
    /// <exception cref="IOException">The disk has failed.</exception>
    public Task EraseTenantAsync(byte[] hash, long beforeMicros = long.MaxValue) =>
        ReplaceAsync(record =>
            HistoryCodec.Decode(record) is { } entry
            && entry.StartedMicros < beforeMicros
            && (
                entry.TenantIn(Tenants) is { } tenant
                    ? DataScope.HashOf(tenant).SequenceEqual(hash)
                    : Catalog is not null && entry.LacksTenant(Tenants, Catalog.Current)
            )
                ? []
                : null
        );

    private async Task ReplaceAsync(Func<ReadOnlySpan<byte>, byte[]?> replace)
    {
        Erasures?.Add(replace);
        await queue.FlushAsync();
        store.Overwrite(replace);
    }

    private static bool IsDeleted(
        ReadOnlySpan<byte> record,
        IReadOnlyDictionary<string, AppRemoval> removals
    )
    {
        var head = new HistoryRecordHeader(record);
        return removals.TryGetValue(Encoding.UTF8.GetString(head.App), out var removal)
            && head.StartedMicros < removal.DeletedMicros;
    }

    private void Read(IHistorySearch search) =>
        store.Read(Removals is { Count: > 0 } ? new WithoutDeleted(search, Removals) : search);

    internal sealed class WithoutDeleted(
        IHistorySearch inner,
        IReadOnlyDictionary<string, AppRemoval> removals
    ) : IHistorySearch
    {
        public bool MayBeIn(HistoryRange range) => inner.MayBeIn(range);

        public bool Visit(ReadOnlySpan<byte> record) =>
            IsDeleted(record, removals) || inner.Visit(record);
    }
}

/// <summary>Searches for the entry with a given id. Use a new instance for each search.</summary>
internal sealed class EntrySearch(HistoryId id) : IHistorySearch
{
    /// <summary>The matching entry. Null until the entry is found.</summary>
    public HistoryEntry? Found { get; private set; }

    public bool MayBeIn(HistoryRange range) => Found is null && range.MayHave(id);

    public bool Visit(ReadOnlySpan<byte> record)
    {
        var head = new HistoryRecordHeader(record);
        if (!head.IsSupported || head.Id != id)
        {
            return true;
        }

        Found ??= HistoryCodec.Decode(record);
        return false;
    }
}
