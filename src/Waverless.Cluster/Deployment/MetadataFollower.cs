using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Applies the records with a prefix in the cluster's metadata, at the start and after changes.
/// </summary>
internal abstract class MetadataFollower(
    IKvStore metadata,
    string prefix,
    BackgroundTasks tasks,
    CancellationToken stopping
)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly TaskCompletionSource _caughtUp = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private int _changes;

    /// <summary>Completes when the records have been applied, or with <see cref="SkipCatchUp"/>.</summary>
    public Task CaughtUp => _caughtUp.Task;

    protected IKvStore Metadata => metadata;

    protected BackgroundTasks Tasks => tasks;

    public void SkipCatchUp() => _caughtUp.TrySetResult();

    /// <summary>Applies changed records in the background.</summary>
    /// <param name="key">The changed key of the metadata. Null if any key may have changed.</param>
    public void OnChanged(string? key)
    {
        if (
            key?.StartsWith(prefix, StringComparison.Ordinal) != false
            && Interlocked.Increment(ref _changes) == 1
        )
        {
            tasks.Start(FollowAsync);
        }
    }

    /// <summary>Applies a record, which may be unchanged. Calls do not overlap.</summary>
    protected abstract Task ApplyAsync(KvEntry entry);

    private async Task FollowAsync()
    {
        var seen = 1;
        await new BackgroundLoop(tasks, RetryDelay, ClusterWork.Metadata, prefix)
        {
            IsTransient = failure =>
                failure is StorageException or IOException or UnauthorizedAccessException,
        }.RunAsync(async () =>
        {
            await foreach (var entry in new CatalogStore(metadata).ScanAsync(prefix, stopping))
            {
                await ApplyAsync(entry);
            }

            _caughtUp.TrySetResult();
            seen = Interlocked.Add(ref _changes, -seen);
            return seen > 0 ? Round.Again : Round.Done;
        });
    }
}
