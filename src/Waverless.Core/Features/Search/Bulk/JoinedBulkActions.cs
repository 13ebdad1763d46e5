using Waverless.Runtime;
using Waverless.Sql;

namespace Waverless.Search;

/// <summary>The injected <see cref="IBulkActions"/>, whose changes no transaction can roll back.</summary>
internal sealed class JoinedBulkActions(BulkActions bulk, INodeSource node, IWorkOutbox? outbox)
    : JoinedService(node, outbox),
        IBulkActions
{
    public IBulkActions OutsideTransaction() => (IBulkActions)With(null);

    public ValueTask<BulkOperation> PrepareAsync(
        WorkSearch search,
        BulkAction action,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("prepare a bulk operation");
        return bulk.PrepareAsync(search, action, ct);
    }

    public ValueTask<BulkOperation> RunAsync(
        string id,
        IProgress<BulkOperation>? progress = null,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("run a bulk operation");
        return bulk.RunAsync(id, progress, ct);
    }

    public ValueTask<BulkOperation?> FindAsync(string id, CancellationToken ct = default) =>
        bulk.FindAsync(id, ct);

    public ValueTask<IReadOnlyList<BulkOperation>> ListAsync(CancellationToken ct = default) =>
        bulk.ListAsync(ct);

    public ValueTask<IReadOnlyList<BulkFailure>> ListFailuresAsync(
        string id,
        CancellationToken ct = default
    ) => bulk.ListFailuresAsync(id, ct);
}
