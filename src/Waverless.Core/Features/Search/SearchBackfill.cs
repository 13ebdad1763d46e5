using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Search;

/// <summary>Completes the index of the partitions that were written without the index.</summary>
internal sealed class SearchBackfill(SearchIndex index) : ILeftoverSearch
{
    private const int RecordsPerCommit = 100;

    // Only the store can fail, and a partition reports its own failure.
    public WorkKind? Kind => null;

    public bool IsNeeded(DeployedApp app) => true;

    public async Task RepairAsync(LeftoverSurvey survey, DeployedApp app, bool isFound)
    {
        foreach (var home in survey.Served.ToList())
        {
            await BuildAsync(survey.Store, home.Number);
        }
    }

    private async Task BuildAsync(LayoutStore store, int at)
    {
        var reader = new RecordReader(store.Engine, store.IdOf(at));
        var records = index
            .Sources.Prepend(index.EntryPrefix)
            .ToAsyncEnumerable()
            .SelectMany(prefix =>
                store.AllAsync(at, KeyArea.System, KvRange.Prefix(prefix, RecordsPerCommit))
            );
        if (
            await SearchIndex.ReadMarkAsync(reader, default) == IndexMark.Complete
            || !await records.AnyAsync()
        )
        {
            return;
        }

        await PutMarkAsync([]);
        if (await SearchIndex.ReadMarkAsync(reader, default) is not { } since)
        {
            // The partition's engine or its new owner has no index.
            return;
        }

        await foreach (var page in records.Chunk(RecordsPerCommit))
        {
            await RepairAsync(store, at, since, page);
            await Task.Yield();
        }

        await PutMarkAsync(IndexMark.BuiltBefore(since));

        Task PutMarkAsync(byte[] value)
        {
            var commit = new Commit();
            commit.Put(index.MarkKey.Span, value, KeyArea.System);
            return store.CommitAsync(at, commit);
        }
    }

    /// <summary>Writes the entries of statuses, and deletes outdated entries.</summary>
    private async Task RepairAsync(LayoutStore store, int at, ulong since, KvEntry[] records)
    {
        var pending = new Stack<KvEntry[]>([records]);
        while (pending.TryPop(out var part))
        {
            var commit = new Commit();
            foreach (var record in part)
            {
                var isEntry = record.Key.Span.StartsWith(index.EntryPrefix.Span);
                var key = isEntry
                    ? FoundWork.StatusKeyOf(SearchIndex.PositionOf(record))
                    : record.Key.Span.ToArray();
                var status = await store.GetRecordAsync(at, key);
                var entries = status is { } found ? index.EntriesOf(found) : [];
                if (!isEntry && status is { } source)
                {
                    LayoutStore.Require(commit, key, source.Number);
                    Array.ForEach(
                        entries,
                        entry => commit.Put(entry.Key.Span, entry.Value.Span, KeyArea.System)
                    );
                }
                else if (
                    isEntry
                    && record.Number < since
                    && !Array.Exists(entries, entry => entry.Key == record.Key)
                )
                {
                    // A status that needs the entry again gives it a new revision.
                    commit.DeleteIfRevision(record.Key.Span, record.Number, KeyArea.System);
                }
            }

            if (commit.MutationCount > 0 && await store.TryCommitAsync(at, commit) is null)
            {
                // One busy status must not fail the commit of the others again.
                Array.ForEach(part, record => pending.Push([record]));
            }
        }
    }
}
