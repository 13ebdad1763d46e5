using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Commits some batches of host code in place of the app's store.</summary>
internal interface IBatchCommitter : IPlugin
{
    bool Accepts(KvBatch batch);

    /// <summary>Commits a batch through the pipeline, or returns a result without a commit.</summary>
    /// <remarks>The batch must be unchanged afterwards.</remarks>
    ValueTask<CommitResult> CommitAsync(
        string app,
        KvBatch batch,
        CommitOrigin origin,
        CancellationToken ct
    );
}
