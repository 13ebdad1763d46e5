using System.Text;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Tenancy;

namespace Waverless.Entities.Maintenance;

/// <summary>
/// Changes a key for a caller that has no entity type, such as an operator. If the key belongs to an
/// entity, its index entries change in the same commit. A change that would make an index wrong is
/// rejected as <see cref="CommitRejection.Malformed"/>.
/// </summary>
internal sealed class KeyEdit(AppKvStore store, KvKey key, CancellationToken ct)
{
    private const int Attempts = 16;

    // A private key is changed as its tenant names it, because each tenant has its own indexes.
    private readonly KvKey _key = new(TenantKeys.Local(key.Utf8, TenantOf(store, key)));
    private readonly KvKey _stored = key;
    private readonly HostEntityStore _source = new(
        TenantStore.Over(
            store,
            TenantOf(store, key) is { } tenant ? new(tenant) : TenantStore.Across
        ),
        ct
    );
    private readonly KvBatch _batch = new();

    // The indexes in which the commit leaves no earlier entry of the key.
    private readonly HashSet<(IndexArea Area, string Index)> _cleared = [];
    private List<IndexArea> _areas = [];

    // The partition of the current attempt.
    private IEntityStore _entities = null!;

    /// <summary>Adds the caller's conditions to a batch. Null if there are none.</summary>
    public Action<KvBatch>? Require { get; init; }

    /// <summary>Writes the key.</summary>
    /// <param name="value">The value. For a blob, any bytes that are not JSON.</param>
    /// <param name="lifetime">Time after which the value expires. Null if it does not expire.</param>
    /// <param name="write">Adds the write of the key itself to a batch.</param>
    public ValueTask<CommitResult> SetAsync(
        ReadOnlyMemory<byte> value,
        TimeSpan? lifetime,
        Action<KvBatch> write
    ) => CommitAsync(new KvEntry(_key, value, 0), lifetime, write);

    public ValueTask<CommitResult> DeleteAsync() =>
        CommitAsync(null, null, batch => batch.Delete(_key));

    /// <summary>Deletes the key, its entries in all stored indexes, and its earlier values.</summary>
    /// <returns>The result of the deletion, or of the first commit that failed.</returns>
    public async ValueTask<CommitResult> EraseAsync()
    {
        var deleted = await DeleteAsync();
        var last = deleted;
        var remaining = _areas
            .Where(area => area.Pattern.Matches(_key.Span))
            .SelectMany(area => area.Stored.Select(index => (area, index)))
            .Except(_cleared);
        foreach (var (area, index) in deleted.IsCommitted ? remaining : [])
        {
            await foreach (var entry in _entities.EntriesOfAsync(area.RangeOf(index), _key))
            {
                // If the entity has been saved again, the entry can be current.
                last = await _entities.CommitQuietlyAsync(
                    new KvBatch().RequireAbsent(_key).Delete(entry)
                );
                if (!last.IsCommitted)
                {
                    return last;
                }
            }
        }

        return deleted.IsCommitted
            ? await store.Eraser!.EraseAsync(
                store.App,
                _stored,
                last.Revision.Number,
                _areas.Count > 0,
                ct
            ) ?? deleted
            : deleted;
    }

    private async ValueTask<CommitResult> CommitAsync(
        KvEntry? value,
        TimeSpan? lifetime,
        Action<KvBatch> write
    )
    {
        var result = await _source.ChangingGate.RepeatAsync(
            this,
            edit => edit.CommitAsync(value, lifetime, write, other: null)
        );

        // A further read could fail, and the caller would take the write for failed.
        if (!result.IsCommitted || !DerivedKeys.IsPerPartition(_key.Span))
        {
            return result;
        }

        var layout = (await _source.GetLayoutsAsync()).Stored;
        for (var number = 1; number < layout.Count; number++)
        {
            var other = _source.Open(layout, number);
            if (
                await other.GetAsync(_key) is not null
                && await CommitAsync(value, lifetime, write, other) is { IsCommitted: false } failed
            )
            {
                return failed;
            }
        }

        return result;
    }

    /// <summary>Changes the key in its own partition, or the same record in another partition.</summary>
    private async ValueTask<CommitResult> CommitAsync(
        KvEntry? value,
        TimeSpan? lifetime,
        Action<KvBatch> write,
        IEntityStore? other
    )
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            _entities = other ?? await _source.LocateAsync(_key);
            _areas = await FindAreasAsync();
            _batch.Clear();
            _cleared.Clear();
            (other is null ? Require : null)?.Invoke(_batch);
            var conditions = _batch.Count;
            foreach (var area in _areas)
            {
                var refusal = DerivedKeys.Contains(_key.Span)
                    ? await CheckIndexKeyAsync(area, value)
                    : await UpdateIndexesAsync(area, value, lifetime);
                if (refusal is not null)
                {
                    return refusal.Value;
                }
            }

            write(_batch);
            var result = await (
                other is null ? _entities.CommitAsync(_batch) : other.CommitQuietlyAsync(_batch)
            );
            if (
                result.Status != CommitStatus.ConditionFailed
                || result.FailedCondition < conditions
            )
            {
                return result;
            }
        }

        return CommitResult.ConditionFailed(0) with
        {
            Reason =
                $"Other writes kept changing '{_key}' or its indexes; nothing was written. Try again.",
        };
    }

    private async ValueTask<List<IndexArea>> FindAreasAsync()
    {
        var isIndexKey = DerivedKeys.Contains(_key.Span);
        var own = _key.Utf8[(isIndexKey ? IndexKeys.Prefix.Length : 0)..];
        if (own.IsEmpty)
        {
            return [];
        }

        // The pattern of an entity begins with literal text.
        var range = KvRange.Prefix(new KvKey((byte[])[.. "~index/"u8, own.Span[0]]));
        var areas = await IndexArea.FindAsync(_entities, range);

        // The checks must not depend on whether the partition already contains an entity.
        foreach (var kind in (store.Entities?.Kinds ?? []).Where(kind => kind.Rule is not null))
        {
            _ = IndexArea.GetOrAdd(areas, kind.Area);
        }

        return areas.FindAll(area =>
            isIndexKey
                ? $"{_key}".StartsWith(area.Prefix, StringComparison.Ordinal)
                : area.Pattern.Matches(_key.Span)
        );
    }

    /// <summary>Allows only changes of index keys that cannot affect the result of a query.</summary>
    private async ValueTask<CommitResult?> CheckIndexKeyAsync(IndexArea area, KvEntry? value)
    {
        var state = await IndexState.ReadAsync(_entities, area.StateKey);
        state.Require(_batch, area.StateKey);
        var isAllowed =
            _key == area.StateKey ? value?.Value.IsEmpty ?? area.Stored.Count == 0
            : _key == area.BuildKey ? value is null
            : !state.Indexes.Any(index => _key.Span.StartsWith(area.RangeOf(index).From.Span));
        return isAllowed
            ? null
            : Refuse(
                $"The key belongs to the indexes of the entities '{area.Pattern}'. Change the entities "
                    + $"instead. To rebuild the indexes, set '{area.StateKey}' to an empty value."
            );
    }

    private async ValueTask<CommitResult?> UpdateIndexesAsync(
        IndexArea area,
        KvEntry? value,
        TimeSpan? lifetime
    )
    {
        var state = await IndexState.ReadAsync(_entities, area.StateKey);
        var kind = store.Entities?.Find(area.Prefix);
        state.Require(_batch, area.StateKey);
        if (
            (state.Revision is null && kind?.Rule is null)
            || (!state.Indexes.Any() && kind is not { Indexes.Count: > 0 })
        )
        {
            return null;
        }

        var before = await FindEntriesAsync(area, state, kind);
        if (value is not { } entry)
        {
            EntityWrite.ReplaceEntries(_batch, before, [], [], default);
            return null;
        }

        if (
            before.Length == 0
            && KeyOwnership.CanBeForeign(area.Pattern, _key.Span)
            && !(kind?.IsEntity(entry) ?? KeyOwnership.ContainsKeyParts(area.Pattern, entry))
        )
        {
            return null;
        }

        if (kind is null)
        {
            return Refuse(
                $"The key belongs to the indexed entities '{area.Pattern}', but this node has no type "
                    + "or several types for them. Save the entity with SaveAsync, or register its type "
                    + $"with BuildIndexes<T>(\"{store.App}\")."
            );
        }

        if (HasWrongVersion(entry.Value.Span, state, kind))
        {
            return Refuse(
                $"The JSON of {kind.Name} must begin with {{\"~version\":{kind.Version},"
            );
        }

        if (kind.FindIndexKeys(entry, out var error) is not { } after)
        {
            return Refuse($"The value is not a valid {kind.Name}. {error}");
        }

        EntityWrite.ReplaceEntries(_batch, before, after, entry.Value.Span, new(lifetime));
        return await kind.PrepareWriteAsync(_entities, _batch, state, before, after);
    }

    /// <summary>Returns the key's entries in the listed indexes, and guards them with conditions.</summary>
    private async ValueTask<KvKey[]> FindEntriesAsync(
        IndexArea area,
        IndexState state,
        EntityKind? kind
    )
    {
        var old = await _entities.GetAsync(_key);
        _batch.Require(_key, old?.Number);
        if (old is not { } entry)
        {
            return [];
        }

        if (kind?.CanMaintain(state) == true)
        {
            if (
                kind.FindIndexKeys(entry, out _) is { } computed
                && await computed
                    .ToAsyncEnumerable()
                    .AllAsync(async (one, _) => await _entities.GetAsync(one) is not null, ct)
            )
            {
                _cleared.UnionWith(
                    state
                        .Indexes.Where(index =>
                            state.Contains(index) && state.EncodingOf(index) is { IsSampled: false }
                        )
                        .Select(index => (area, index))
                );
                return computed;
            }

            if (KeyOwnership.CanBeForeign(area.Pattern, _key.Span) && HasOtherOwner(area, entry))
            {
                _cleared.UnionWith(area.Stored.Select(index => (area, index)));
                return [];
            }
        }

        // A build could add an entry behind the scan.
        _batch.Require(area.BuildKey, (await _entities.GetAsync(area.BuildKey))?.Number);
        var found = new List<KvKey>();
        foreach (var index in state.Indexes)
        {
            found.AddRange(
                await _entities.EntriesOfAsync(area.RangeOf(index), _key).ToListAsync(ct)
            );
            _cleared.Add((area, index));
        }

        return [.. found];
    }

    private bool HasOtherOwner(IndexArea area, KvEntry entry) =>
        _areas.Exists(other =>
            other != area && KeyOwnership.ContainsKeyParts(other.Pattern, entry)
        );

    /// <summary>
    /// Returns whether a value would be read as an earlier version by mistake, or would be missed by a
    /// migration that has begun.
    /// </summary>
    private static bool HasWrongVersion(
        ReadOnlySpan<byte> json,
        IndexState state,
        EntityKind kind
    ) =>
        EntityVersion.Of(json) is var version
        && version < kind.Version
        && (
            state.IsListed(IndexState.Migrated(kind.Version))
            || (version == EntityVersion.First && json.IndexOf("\"~version\""u8) >= 0)
        );

    private static string? TenantOf(AppKvStore store, KvKey key) =>
        PartitionRule.OfTenants.Pattern.TryCapture(key.Span, 0, out var tenant)
        && TenantStore.Over(store, TenantStore.Across).Tenant?.Classes.IsReachable(key.Span) == true
            ? Encoding.ASCII.GetString(key.Span[tenant])
            : null;

    private CommitResult Refuse(string reason) =>
        CommitResult.Rejected(CommitRejection.Malformed, $"'{_key}' was not changed. {reason}");
}
