using Waverless.Concurrency;
using Waverless.Entities.Maintenance;

namespace Waverless.Kv;

internal sealed partial class AppKvStore : Entities.Storing.IIndexingStore
{
    /// <summary>The entity types of the app. Null for a store that contains no entities.</summary>
    public AppEntities? Entities { get; init; }

    /// <summary>Null for the store of the cluster's metadata, which erases no keys.</summary>
    public KeyEraser? Eraser { get; init; }

    public async ValueTask<CommitResult> EraseAsync(KvKey key, CancellationToken ct = default)
    {
        CallerContext.Leave();
        return await new KeyEdit(this, key, ct)
            .EraseAsync()
            .EnsureCommittedAsync(CancellationToken.None);
    }
}
