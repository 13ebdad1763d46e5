namespace Waverless.Kv;

/// <summary>
/// Spreads a large number of changes over several commits. A change can have several operations and
/// is never split. Each batch is committed well before it reaches the size limits, so that its last
/// change still fits.
/// </summary>
/// <param name="commit">Commits a batch, or throws.</param>
internal sealed class BatchChunks(Func<KvBatch, ValueTask> commit)
{
    private const int OperationsPerCommit = 1_000;
    private const int MessagesPerCommit = 100;
    private const int BytesPerCommit = 2 * 1024 * 1024;

    private readonly KvBatch _batch = new();
    private readonly KvBatch _change = new();

    /// <summary>Adds a change. Its operations are committed together.</summary>
    public async ValueTask AddAsync<T>(T item, Action<KvBatch, T> write)
    {
        // Each change can name its own fairness key.
        _change.Clear();
        write(_change, item);
        _batch.AppendAll(_change);
        if (
            _batch.Commit.OperationCount >= OperationsPerCommit
            || _batch.Commit.EncodedBytes >= BytesPerCommit
            || _batch.Messages.Count >= MessagesPerCommit
            || _batch.Records?.Count >= MessagesPerCommit
        )
        {
            await CompleteAsync();
        }
    }

    /// <summary>Commits the remaining changes.</summary>
    public async ValueTask CompleteAsync()
    {
        if (_batch.Count > 0)
        {
            await commit(_batch);
            _batch.Clear();
        }
    }

    /// <summary>Deletes the keys of a range. Returns their number.</summary>
    /// <param name="range">The range. Its limit is the maximum number of keys to delete.</param>
    /// <param name="scan">Reads a page of the range.</param>
    public async ValueTask<long> DeleteAsync(KvRange range, Func<KvRange, ValueTask<KvPage>> scan)
    {
        var deleted = 0;
        for (KvRange? rest = range; rest is { } next && deleted < range.Limit; )
        {
            var page = await scan((next with { Limit = range.Limit - deleted }).InPages());
            foreach (var entry in page.Entries)
            {
                await AddAsync(entry.Key, static (batch, key) => batch.Delete(key));
            }

            deleted += page.Entries.Count;
            rest = page.Next is { } following ? next.ContinueAt(following) : null;
        }

        await CompleteAsync();
        return deleted;
    }
}
