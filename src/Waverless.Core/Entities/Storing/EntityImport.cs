using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Saves any number of entities, many per commit, with the effect of single saves.</summary>
internal sealed class EntityImport<T>(IKvStore store, TimeSpan? lifetime, CancellationToken ct)
    where T : class, IEntity<T>
{
    private const int EntitiesPerCommit = 250;
    private const int OperationsPerCommit = 2_000;
    private const int BytesPerCommit = 2 * 1024 * 1024;

    private readonly HostEntityStore _entities = HostEntityStore.For<T>(store, ct);
    private readonly List<Pending> _pending = [];
    private readonly KvBatch _batch = new();
    private long _bytes;

    public async ValueTask<long> RunAsync(IAsyncEnumerable<T> entities)
    {
        var count = 0L;
        await foreach (var entity in entities.WithCancellation(ct))
        {
            ArgumentNullException.ThrowIfNull(entity, nameof(entities));

            // Encode now, because the source may change and return the same instance again.
            var key = T.Entity.KeyOf(entity);
            var json = T.Entity.Encode(entity);
            _pending.Add(new Pending(key, json, T.Entity.IndexKeysOf(entity, key)));
            _bytes += json.Length;
            count++;
            if (_pending.Count == EntitiesPerCommit || _bytes >= BytesPerCommit)
            {
                await FlushAsync();
            }
        }

        await FlushAsync();
        return count;
    }

    private async ValueTask FlushAsync()
    {
        var limit = EntitiesPerCommit;
        while (_pending.Count > 0)
        {
            ct.ThrowIfCancellationRequested();
            var count = await FillBatchAsync(limit);
            var result = await KvStoreBulkExtensions.CommitWhenAcceptedAsync(store, _batch, ct);
            if (result.IsCommitted)
            {
                _pending.RemoveRange(0, count);
            }
            else if (
                result.Status == CommitStatus.ConditionFailed
                || (result.Rejection == CommitRejection.TooLarge && count > 1)
            )
            {
                limit = Math.Max(1, count / 2);
            }
            else
            {
                throw Failure(_pending[0], result);
            }
        }

        _bytes = 0;
    }

    /// <summary>Adds the first pending entities to the batch, and returns their number.</summary>
    private async ValueTask<int> FillBatchAsync(int limit)
    {
        // A batch cannot see its own writes, so it ends before the second change of an entity.
        var distinct = new HashSet<KvKey>();
        List<KvKey> keys = [.. _pending.Take(limit).Select(one => one.Key).TakeWhile(distinct.Add)];
        var state = await IndexState.ReadAsync(_entities, T.Entity.StateKey);
        var stored = await store.GetManyAsync(keys, ct);
        _batch.Clear();
        state.Require(_batch, T.Entity.StateKey);
        if (!state.IsKnownTo<T>())
        {
            await EntityWrite.CompleteStateAsync<T>(_entities, _batch, state);
        }

        var claimed = new HashSet<KvKey>();
        var count = 0;
        do
        {
            var (key, json, after) = _pending[count];
            var old = stored[count];
            var before = old is { } entry
                ? await EntityWrite.FindEntriesAsync<T>(_entities, state, entry)
                : [];
            if (
                await EntityWrite.ClaimAsync<T>(_entities, _batch, before, after, claimed) is
                { } duplicate
            )
            {
                // An earlier entity of the batch may free the value, so commit the batch first.
                return count > 0 ? count : throw Failure(_pending[0], duplicate);
            }

            EntityWrite.Require(_batch, key, old?.Number);
            EntityWrite.Set(_batch, key, json, lifetime);
            EntityWrite.ReplaceEntries(_batch, before, after, json, lifetime);
        } while (
            ++count < keys.Count
            && _batch.Count < OperationsPerCommit
            && _batch.Commit.EncodedBytes < BytesPerCommit
        );

        return count;
    }

    private static KvWriteException Failure(Pending first, CommitResult result) =>
        new(
            result with
            {
                Reason =
                    $"Saving stopped at {typeof(T).Name} '{first.Key}'. The entities before it are saved. "
                    + (result.Reason ?? "The result of the last commit is unknown."),
            }
        );

    private sealed record Pending(KvKey Key, byte[] Json, KvKey[] IndexKeys);
}
