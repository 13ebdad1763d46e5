using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities.Storing;

/// <summary>Saves any number of entities, many per commit, with the effect of single saves.</summary>
internal sealed class EntityImport<T>(IKvStore store, TimeSpan? lifetime, CancellationToken ct)
    where T : class, IEntity<T>
{
    private const int EntitiesPerCommit = 250;
    private const int OperationsPerCommit = 2_000;
    private const int BytesPerCommit = 2 * 1024 * 1024;

    private readonly IEntitySource _entities = HostEntityStore.For<T>(store, ct);
    private readonly List<Pending> _pending = [];
    private KvBatch? _spare;
    private Predicate<string>? _isLeftover;
    private long _bytes;

    public async ValueTask<long> RunAsync(IAsyncEnumerable<T> entities)
    {
        _isLeftover = await _entities.CheckAsync<T>(isWrite: true);
        var count = 0L;
        await foreach (var entity in entities.WithCancellation(ct))
        {
            ArgumentNullException.ThrowIfNull(entity, nameof(entities));

            // Encode now, because the source may change and return the same instance again.
            var key = T.Entity.KeyOf(entity);
            var json = T.Entity.Encode(entity, LossPolicy.RefuseStale);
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

    /// <summary>Saves the pending entities. Different partitions are written in parallel.</summary>
    private async ValueTask FlushAsync()
    {
        var layout = (await _entities.GetLayoutsAsync()).Stored;
        await Concurrently.ForEachAsync(
            _pending.GroupBy(one => layout.PartitionOf(one.Key.Span)),
            group => _entities.ChangeAsync(group.ToList(), SaveAsync).AsTask()
        );
        if (_pending.Find(one => one.Failure is not null) is { Failure: { } result } first)
        {
            throw Failure(first, result);
        }

        _pending.Clear();
        _bytes = 0;
    }

    /// <summary>Saves entities until the first remaining one fails. Returns whether all were saved.</summary>
    private async ValueTask<bool> SaveAsync(List<Pending> remaining)
    {
        var batch = Interlocked.Exchange(ref _spare, null) ?? new KvBatch();
        var limit = EntitiesPerCommit;
        while (remaining is [{ Failure: null } first, ..])
        {
            ct.ThrowIfCancellationRequested();
            var layouts = await _entities.GetLayoutsAsync();
            var partition = _entities.Open(
                layouts.Stored,
                layouts.Stored.PartitionOf(first.Key.Span)
            );
            var owner = KeyedBulkWrites.OwnerOf(layouts, first.Key.Span);

            // A batch cannot see its own writes, so it ends before the second change of an entity.
            var distinct = new HashSet<KvKey>();
            var next = remaining
                .Where(one => KeyedBulkWrites.OwnerOf(layouts, one.Key.Span) == owner)
                .Take(limit)
                .TakeWhile(one => distinct.Add(one.Key))
                .ToList();
            var count = await FillAsync(partition, batch, next);
            var result =
                first.Failure
                ?? await KvStoreBulkExtensions.CommitWhenAcceptedAsync(
                    () => partition.CommitAsync(batch),
                    ct
                );
            if (result.IsCommitted)
            {
                remaining.RemoveAll(next.Take(count).ToHashSet().Contains);
            }
            else if (
                (
                    result is
                    {
                        Status: CommitStatus.ConditionFailed,
                        FailedCondition: not StaleWrites.Condition
                    }
                ) || (result.Rejection == CommitRejection.TooLarge && count > 1)
            )
            {
                limit = Math.Max(1, count / 2);
            }
            else
            {
                first.Failure = result;
            }
        }

        _spare = batch;
        return remaining.Count == 0;
    }

    /// <summary>Adds the first entities to a batch, and returns their number.</summary>
    private async ValueTask<int> FillAsync(
        IEntityStore partition,
        KvBatch batch,
        List<Pending> entities
    )
    {
        var state = await IndexState.ReadAsync(partition, T.Entity.StateKey);
        var stored = await store.GetManyAsync(entities.ConvertAll(one => one.Key), ct);
        batch.Clear();
        state.Require(batch, T.Entity.StateKey);
        if (!state.IsKnownTo<T>())
        {
            await EntityWrite.CompleteStateAsync<T>(partition, batch, state);
        }

        var claimed = new HashSet<KvKey>();
        var count = 0;
        do
        {
            var (entity, old) = (entities[count], stored[count]);
            var (before, guard) = old is { } entry
                ? await EntityWrite.FindReplacedAsync<T>(partition, state, entry, isDeletion: false)
                : new ReplacedEntries([]);
            if (
                await EntityWrite.ClaimAsync<T>(
                    partition,
                    batch,
                    before,
                    entity.IndexKeys,
                    claimed
                ) is
                { } duplicate
            )
            {
                // An earlier entity of the batch may free the value, so commit the batch first.
                entity.Failure = count > 0 ? null : duplicate;
                return count;
            }

            batch.Require(entity.Key, old?.Number);
            if (guard is { } build)
            {
                batch.Require(build.Key, build.Revision);
            }

            var first = batch.Commit.OperationCount;
            var json = old is { } replaced
                ? T.Entity.KeepUnknown(replaced, entity.Json, _isLeftover)
                : entity.Json;
            var expiry = new EntityExpiry(lifetime);
            expiry.Set(batch, entity.Key, json);
            EntityWrite.ReplaceEntries(batch, before, entity.IndexKeys, json, expiry);
            batch.DeclareFrom(first, null, T.Entity.Contract);
        } while (
            ++count < entities.Count
            && batch.Count < OperationsPerCommit
            && batch.Commit.EncodedBytes < BytesPerCommit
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

    private sealed class Pending(KvKey key, byte[] json, KvKey[] indexKeys)
    {
        public KvKey Key => key;

        public byte[] Json => json;

        public KvKey[] IndexKeys => indexKeys;

        /// <summary>Reason why the entity cannot be saved. Null if no attempt has failed.</summary>
        public CommitResult? Failure { get; set; }
    }
}
