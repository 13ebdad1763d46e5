using System.Runtime.CompilerServices;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>
/// Provides host code with access to entities. Caches the index states and recently written entities,
/// so that most commits need no preceding read.
/// </summary>
internal sealed class HostEntityStore(IKvStore store, CancellationToken ct) : IEntityStore
{
    private static readonly ConditionalWeakTable<IKvStore, KnownEntities> All = [];

    private readonly KnownEntities _known = All.GetValue(store, static _ => new KnownEntities());

    public ValueTask<KvEntry?> GetAsync(KvKey key) => store.GetAsync(key, ct);

    public ValueTask<KvPage> ScanAsync(KvRange range) => store.ScanAsync(range, ct: ct);

    public ValueTask<CommitResult> CommitAsync(KvBatch batch) => store.CommitAsync(batch, ct);

    public ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch) =>
        store is AppKvStore own ? own.CommitQuietlyAsync(batch, ct) : store.CommitAsync(batch, ct);

    public async ValueTask<IndexState> ExpectStateAsync(KvKey key)
    {
        if (_known.States.TryGetValue(key, out var known))
        {
            return known;
        }

        var state = await IndexState.ReadAsync(this, key);
        _known.States[key] = state;
        return state;
    }

    public void ForgetState(KvKey key) => _known.States.TryRemove(key, out _);

    public StoredEntity? Recall(KvKey key) => _known.Find(key);

    public void Remember(KvKey key, StoredEntity? entity) => _known.Keep(key, entity);
}
