using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities.Storing;

/// <summary>
/// Adds existing entities to new indexes and migrates entities to the current version.
/// </summary>
/// <remarks>
/// The build first deletes stale index entries. Other writes can run concurrently. Each step commits
/// its progress, so the build can resume after a restart or on another node.
/// </remarks>
/// <param name="store">Store of the entities.</param>
/// <param name="isMigration">
/// Whether to start converting entities. A migration that has begun is always continued.
/// </param>
internal sealed class IndexBuild<T>(IEntityStore store, bool isMigration)
    where T : class, IEntity<T>
{
    private const int EntitiesPerCommit = 200;
    private const int DeletionsPerCommit = 1_000;
    private const int BytesPerCommit = 4 * 1024 * 1024;

    // The stored progress is a phase byte (Deleting or Adding), followed by the key of the next
    // entity.
    private const byte Deleting = (byte)'-';
    private const byte Adding = (byte)'+';

    private readonly KvBatch _batch = new();
    private int _limit = EntitiesPerCommit;

    private bool _isConverting;
    private int _read;
    private int _converted;

    /// <summary>Number of entities that this instance has read.</summary>
    public long Read { get; private set; }

    /// <summary>Number of entities that this instance has converted.</summary>
    public long Converted { get; private set; }

    /// <summary>Whether the store has the keys of one tenant, which gets no state without entities.</summary>
    public bool IsOfTenant { get; init; }

    /// <summary>Accepts the unknown members of entities from before their record.</summary>
    public Predicate<string>? IsLeftover { get; init; }

    private static string Migrated => IndexState.Migrated(EntityType<T>.Version);

    /// <summary>The lines of the state that the build completes.</summary>
    private IEnumerable<string> Goal =>
        T.Entity.Parts.Where(part => _isConverting || part != Migrated);

    /// <summary>
    /// Commits the next step of the index build. If a concurrent write makes the commit fail, the
    /// next call repeats the step.
    /// </summary>
    /// <returns>
    /// The result of the commit. Null if all entities are already indexed and have the current
    /// version.
    /// </returns>
    public async ValueTask<CommitResult?> StepAsync()
    {
        var type = T.Entity;
        var state = await IndexState.ReadAsync(store, type.StateKey);

        // The first write in an empty partition records that its indexes are complete.
        if (
            state.Revision is null
            && (store.Place.Number > 0 || IsOfTenant)
            && !await store.AllAsync<T>().AnyAsync()
        )
        {
            return null;
        }

        _isConverting = isMigration || state.IsListed(Migrated);
        var parts = Goal.Where(part => !state.Contains(part)).ToList();

        // Like a write, a build removes the indexes of other programs from the state.
        if (
            state.Revision is not null
            && (!IndexCheck.IsVerified<T>(state) || (parts.Count > 0 && !state.IsKnownTo<T>()))
        )
        {
            var revised = await IndexCheck.ReviseAsync<T>(store, state, isThorough: true);
            _batch.Clear();
            state.Require(_batch, type.StateKey);
            _batch.Set(type.StateKey, IndexState.Encode(revised));
            return await store.CommitQuietlyAsync(_batch);
        }

        if (parts.Count == 0)
        {
            return null;
        }

        var missing = type.Indexes.Where(index => parts.Contains(index.Name)).ToList();

        _batch.Clear();
        state.Require(_batch, type.StateKey);
        var progress = await store.GetAsync(type.BuildKey);
        var isBegun = parts.TrueForAll(part => state.Names.Contains(IndexState.Unfinished(part)));
        if (!isBegun || progress is not { } present)
        {
            var names = parts
                .Select(IndexState.Unfinished)
                .Concat(
                    missing
                        .Where(index => state.EncodingOf(index.Name) is null)
                        .Select(index => index.Encoding.Line)
                );
            _batch.Set(type.StateKey, IndexState.Encode(state.Names.Union(names)));
            _batch.Set(type.BuildKey, [Deleting]);
            return await store.CommitQuietlyAsync(_batch);
        }

        (_read, _converted) = (0, 0);
        _batch.RequireRevision(type.BuildKey, present.Number);
        if (present.Value.Span[0] == Deleting)
        {
            await DeleteAsync(missing);
        }
        else
        {
            var next = new KvKey(present.Value[1..]);
            await AddAsync(state, missing, next);
        }

        // An index build changes only how entities are stored, so it must not trigger functions.
        var result = await store.CommitQuietlyAsync(_batch);
        if (result.IsCommitted)
        {
            (Read, Converted) = (Read + _read, Converted + _converted);
        }

        _limit =
            result.Status == CommitStatus.ConditionFailed
                ? Math.Max(1, _limit / 2)
                : EntitiesPerCommit;
        return result;
    }

    private async ValueTask DeleteAsync(List<EntityIndex<T>> missing)
    {
        // Earlier versions of the program can use their indexes until entities are converted.
        var replaced = _isConverting ? T.Entity.AllIndexNames.Except(T.Entity.Parts) : [];
        foreach (var name in missing.Select(index => index.Name).Concat(replaced))
        {
            var range = KvRange.Prefix($"{T.Entity.Area}{name}/", DeletionsPerCommit);
            var page = await store.ScanAsync(range);
            foreach (var entry in page.Entries)
            {
                _batch.Delete(entry.Key);
            }

            if (page.Entries.Count > 0)
            {
                _batch.Set(T.Entity.BuildKey, [Deleting]);
                return;
            }
        }

        _batch.Set(T.Entity.BuildKey, [Adding]);
    }

    private async ValueTask AddAsync(IndexState state, List<EntityIndex<T>> missing, KvKey from)
    {
        var all = T.Entity.Range with { Limit = _limit };
        var page = await store.ScanAsync(from.Utf8.IsEmpty ? all : all.ContinueAt(from));
        var bytes = 0;
        foreach (var entry in page.Entries)
        {
            if (bytes > BytesPerCommit)
            {
                SaveProgress(entry.Key);
                return;
            }

            if (T.Entity.IsEntity(entry))
            {
                bytes += entry.Value.Length * (1 + T.Entity.Indexes.Length);
                await AddEntityAsync(state, missing, entry);
            }
        }

        if (page.Next is { } next)
        {
            SaveProgress(next);
            return;
        }

        _batch.Set(
            T.Entity.StateKey,
            IndexState.Encode(
                Goal.Concat(T.Entity.Indexes.Select(index => state.EncodingOf(index.Name)!.Line))
            )
        );
        _batch.Delete(T.Entity.BuildKey);
    }

    private void SaveProgress(KvKey next) =>
        _batch.Set(T.Entity.BuildKey, (byte[])[Adding, .. next.Span]);

    private async ValueTask AddEntityAsync(
        IndexState state,
        List<EntityIndex<T>> missing,
        KvEntry entry
    )
    {
        _read++;
        _batch.RequireRevision(entry.Key, entry.Number);
        var entity = IndexBuildFailures.Read<T>(entry, IsLeftover);
        var isCurrent = EntityVersion.Of(entry.Value.Span) == EntityType<T>.Version;
        if (isCurrent ? !HasChangingValues(missing, entity, entry) : !_isConverting)
        {
            foreach (var index in missing)
            {
                Set(index.KeyOf(entity, entry.Key), entry.Value.Span, entry.DeadlineMs);
            }

            return;
        }

        if (T.Entity.KeyOf(entity) != entry.Key)
        {
            throw new InvalidOperationException(
                $"The migration of {typeof(T).Name} changes the key '{entry.Key}' to "
                    + $"'{T.Entity.KeyOf(entity)}'; expected the same key."
            );
        }

        _converted++;
        var json = T.Entity.KeepUnknown(
            entry,
            T.Entity.Encode(entity, LossPolicy.RefuseStale),
            IsLeftover
        );
        var first = _batch.Commit.OperationCount;
        Set(entry.Key, json, entry.DeadlineMs);
        var after = T.Entity.IndexKeysOf(entity, entry.Key);
        var before = isCurrent
            ? await EntityWrite.FindEntriesAsync(store, state, entry, entity)
            : [];
        foreach (var key in before.Except(after))
        {
            _batch.Delete(key);
        }

        foreach (var key in after)
        {
            Set(key, json, entry.DeadlineMs);
        }

        _batch.DeclareFrom(first, entity, T.Entity.Contract);
    }

    /// <summary>
    /// Returns whether each read gives an entity other indexed values, as the initializer
    /// <c>Guid.NewGuid()</c> of a new property does. The build then stores the values.
    /// </summary>
    private static bool HasChangingValues(List<EntityIndex<T>> indexes, T entity, KvEntry entry) =>
        !T.Entity.Indexed.AreFixedBy(entry.Value.Span)
        && T.Entity.Decode(entry) is var again
        && indexes.Exists(index => index.KeyOf(entity, entry.Key) != index.KeyOf(again, entry.Key));

    private void Set(KvKey key, ReadOnlySpan<byte> value, long deadlineMs)
    {
        if (deadlineMs == 0)
        {
            _batch.Set(key, value);
        }
        else
        {
            _batch.Set(key, value, DateTimeOffset.FromUnixTimeMilliseconds(deadlineMs));
        }
    }
}
