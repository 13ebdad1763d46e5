using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities.Storing;

/// <summary>
/// Changes an entity and its index entries in one commit. If another commit changes the entity after it
/// was read, the operation is retried.
/// </summary>
/// <param name="source">Source of the entity.</param>
/// <param name="key">Key of the entity.</param>
internal sealed class EntityChange<T>(IEntitySource source, KvKey key)
    where T : class, IEntity<T>
{
    // A batch from an earlier change, kept so that the next change can reuse its buffers.
    private static KvBatch? _spare;

    // Only a hint for the parser. The state can be from another partition or host.
    private static IndexState? _lastState;

    private readonly KvBatch _batch = Interlocked.Exchange(ref _spare, null) ?? new KvBatch();

    // Whether a failed condition would fail again.
    private bool _isRefused;

    private bool _isUpdate;

    // The expiry of the entity that an update has read.
    private long _keptDeadlineMs;

    // The entity that is replaced. Null if it is absent or cached, and so has no unknown members.
    private KvEntry? _replaced;

    private Predicate<string>? _isLeftover;

    // The additional condition for replacing an unreadable entity. Null for other entities.
    private (KvKey Key, ulong? Revision)? _guard;

    /// <summary>Time after which the entity expires. With null, only an update keeps an expiry.</summary>
    public TimeSpan? Lifetime { get; init; }

    /// <summary>Whether the commit fails if the entity already exists.</summary>
    public bool IsNew { get; init; }

    /// <summary>Whether a refusal is a result with all settings.</summary>
    public bool IsTry { get; init; }

    private static StoredEntity Absent => new(T.Entity, null, []);

    /// <summary>Replaces the entity, or deletes it if the value is null.</summary>
    public ValueTask<CommitResult> CommitAsync(T? value) =>
        source.ChangeAsync(
            (Change: this, value),
            static state => state.Change.ReplaceAsync(state.value)
        );

    /// <summary>Updates the entity. Returns a failed condition if the entity does not exist.</summary>
    /// <param name="change">Returns the new entity for the current one.</param>
    public ValueTask<CommitResult> UpdateAsync(Func<T, T> change) =>
        source.ChangeAsync(
            (Change: this, change),
            static state => state.Change.ModifyAsync(state.change)
        );

    private async ValueTask<CommitResult> ReplaceAsync(T? value)
    {
        if (value is null && await source.HasUnseenValueAsync(key))
        {
            return CommitResult.Committed(default);
        }

        _isLeftover = await source.CheckAsync<T>(isWrite: value is not null, key);
        while (true)
        {
            var store = await source.LocateAsync(key);
            var state = _lastState = await store.ExpectStateAsync(T.Entity.StateKey, _lastState);
            _guard = null;
            _replaced = null;

            // For a new entity, skip reading the old value: the commit fails if the key already
            // exists.
            var old =
                IsNew ? Absent
                : store.GetCached(key) is { } known && ReferenceEquals(known.Type, T.Entity) ? known
                : await store.GetAsync(key) is { } entry
                    ? await DescribeAsync(store, state, entry, isDeletion: value is null)
                : Absent;
            var result = await CommitAsync(store, state, old, value);
            if (
                result.Status != CommitStatus.ConditionFailed
                || _isRefused
                || (IsNew && result.FailedCondition == 1)
            )
            {
                _spare = _batch;
                return Check(result, "already exists");
            }
        }
    }

    private async ValueTask<CommitResult> ModifyAsync(Func<T, T> change)
    {
        _isLeftover = await source.CheckAsync<T>(isWrite: true, key);
        while (true)
        {
            var store = await source.LocateAsync(key);
            var state = _lastState = await store.ExpectStateAsync(T.Entity.StateKey, _lastState);
            if (await store.GetAsync(key) is not { } entry || T.Entity.IsForeign(entry))
            {
                return Check(CommitResult.ConditionFailed(0), "does not exist");
            }

            _isUpdate = true;
            _keptDeadlineMs = entry.DeadlineMs;
            _replaced = entry;
            var old = T.Entity.Read(entry, _isLeftover);
            var entries = await EntityWrite.FindEntriesAsync(store, state, entry, old);
            var described = new StoredEntity(T.Entity, entry.Number, entries);
            var result = await CommitAsync(store, state, described, change(old));
            if (result.Status != CommitStatus.ConditionFailed || _isRefused)
            {
                return Check(result, "was not changed");
            }
        }
    }

    private CommitResult Check(CommitResult result, string unmet) =>
        result.IsCommitted || IsTry
            ? result
            : throw new KvWriteException(
                result is { Status: CommitStatus.ConditionFailed, Reason: null }
                    ? result with
                    {
                        Reason = $"The {typeof(T).Name} '{key}' {unmet}.",
                    }
                    : result
            );

    private async ValueTask<CommitResult> CommitAsync(
        IEntityStore store,
        IndexState state,
        StoredEntity old,
        T? value
    )
    {
        _batch.Clear();
        state.Require(_batch, T.Entity.StateKey);
        _batch.Require(key, old.Revision);
        if (_guard is { } guard)
        {
            _batch.Require(guard.Key, guard.Revision);
        }

        var isStateChanged = !state.IsKnownTo<T>();
        if (isStateChanged)
        {
            await EntityWrite.CompleteStateAsync<T>(store, _batch, state);
        }

        var indexKeys = value is null ? [] : T.Entity.IndexKeysOf(value, key);
        if (
            await EntityWrite.ClaimAsync<T>(store, _batch, old.IndexKeys, indexKeys) is
            { } duplicate
        )
        {
            _isRefused = true;
            return duplicate;
        }

        var hasUnknown = Write(old, value, indexKeys);
        _batch.IsUpdate = _isUpdate;
        var result = await store.CommitAsync(_batch);
        _isRefused = result.FailedCondition == StaleWrites.Condition;
        if (isStateChanged || result.FailedCondition == 0)
        {
            store.InvalidateState(T.Entity.StateKey);
        }

        var isCached = result.IsCommitted && value is not null && !hasUnknown;
        store.SetCached(
            key,
            isCached ? new StoredEntity(T.Entity, result.Revision.Number, indexKeys) : null
        );
        return result;
    }

    /// <summary>Adds the changes of the entity and of its index entries to the batch.</summary>
    /// <returns>Whether the entity keeps members that its type does not have.</returns>
    private bool Write(StoredEntity old, T? value, KvKey[] indexKeys)
    {
        if (value is null)
        {
            EntityWrite.ReplaceEntries(_batch, old.IndexKeys, [], [], default);
            _batch.Delete(key);
            return false;
        }

        var own = T.Entity.Encode(value, LossPolicy.RefuseStale);
        var json = _replaced is { } stored ? T.Entity.KeepUnknown(stored, own, _isLeftover) : own;
        var first = _batch.Commit.OperationCount;
        var expiry = new EntityExpiry(Lifetime, _keptDeadlineMs);
        expiry.Set(_batch, key, json);
        EntityWrite.ReplaceEntries(_batch, old.IndexKeys, indexKeys, json, expiry);
        _batch.DeclareFrom(first, value, T.Entity.Contract);
        return json != own;
    }

    private async ValueTask<StoredEntity> DescribeAsync(
        IEntityStore store,
        IndexState state,
        KvEntry entry,
        bool isDeletion
    )
    {
        var replaced = await EntityWrite.FindReplacedAsync<T>(store, state, entry, isDeletion);
        _guard = replaced.Guard;
        _replaced = entry;
        return new StoredEntity(T.Entity, entry.Number, replaced.Keys);
    }
}
