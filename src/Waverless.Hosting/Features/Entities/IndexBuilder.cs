using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Entities.Storing;
using Waverless.Hosting.Health;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Tenancy;

namespace Waverless.Hosting.Entities;

/// <summary>Builds the new indexes of an entity type in the background.</summary>
/// <param name="entity">The entity type and its app.</param>
/// <param name="isMigration">Whether to convert entities that earlier versions of the program stored.</param>
/// <param name="services">The host's services.</param>
/// <param name="time">Clock for delays.</param>
internal sealed class IndexBuilder(
    RegisteredEntity entity,
    bool isMigration,
    IServiceProvider services,
    TimeProvider time
)
{
    private const int EntitiesPerMessage = 100_000;

    /// <summary>Consecutive attempts that may find a partition unavailable before the build warns.</summary>
    private const int InterruptionsMax = 40;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HandoverDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan OwnerPollInterval = TimeSpan.FromMilliseconds(250);

    private readonly ILogger _logger = services.GetRequiredService<ILogger<IndexBuilder>>();
    private readonly BackgroundHealth _health = services.GetRequiredService<BackgroundHealth>();
    private (long Read, long Converted)? _progress;
    private long _reported;
    private int _interruptions;

    private string Subject => $"{entity.Kind.Name} in app '{entity.App}'";

    /// <summary>Runs the build. Returns false if it was stopped or cannot succeed.</summary>
    public async Task<bool> RunAsync(CancellationToken stopping)
    {
        DataUse.Ignore();
        try
        {
            await WaitForOwnerAsync(stopping);
            return await new BackgroundLoop(time, RetryDelay, stopping).RunAsync(async () =>
                await TryBuildAsync(stopping) ? Round.Done
                : _interruptions is > 0 and <= InterruptionsMax
                    ? Round.Retry with
                    {
                        Delay = OwnerPollInterval,
                    }
                : Round.Retry
            );
        }
        catch (ObjectDisposedException gone) when (gone.ObjectName == nameof(IServiceProvider))
        {
            // A host that is disposed without a stop closes its services before it cancels the build.
            return false;
        }
        catch (Exception failure)
        {
            if (!stopping.IsCancellationRequested)
            {
                Log.IndexNotBuilt(_logger, failure, entity.Kind.Name, entity.App);
                _health.GiveUp(HostWork.IndexBuild, Subject, IndexBuildFailures.Describe(failure));
            }

            return false;
        }
    }

    private async Task WaitForOwnerAsync(CancellationToken stopping)
    {
        var apps = services.GetRequiredService<Node>().Cluster?.Apps;

        // During a rolling update, the app's functions run on the owner. An owner with the old code
        // cannot read converted entities, and its writes would invalidate a new index.
        if (apps?.IsOwnedByOtherVersion(entity.App) == true)
        {
            await new Poll(time, OwnerPollInterval).UntilAsync(
                () => !apps.IsOwnedByOtherVersion(entity.App),
                stopping
            );

            // Calls that have started on the former owner may still be running.
            await Task.Delay(HandoverDelay, time, stopping);
        }
    }

    private async Task<bool> TryBuildAsync(CancellationToken stopping)
    {
        var (app, kind) = entity;

        // A build covers all tenants, also if the query of one tenant has requested it.
        var store =
            TenantStore.Over(
                services.GetRequiredService<Node>().StoredKeys(app),
                TenantStore.Across
            ) as TenantStore
            ?? services.GetRequiredKeyedService<IKvStore>(app);
        try
        {
            await kind.BuildAsync(store, isMigration, Report, stopping);
        }
        catch (Exception failure)
            when (failure is KvWriteException or StorageException
                && !stopping.IsCancellationRequested
            )
        {
            // Partitions are briefly unavailable while they move or the app is repartitioned.
            var isInterrupted =
                store is IPartitionedStore { Layouts.IsKeyed: true }
                && failure
                    is StorageException { Error: StorageError.Unavailable }
                        or KvWriteException { Result.Rejection: CommitRejection.Unavailable };
            _interruptions = isInterrupted ? _interruptions + 1 : 0;
            if (_interruptions is > 0 and <= InterruptionsMax)
            {
                return false;
            }

            Log.IndexNotBuilt(_logger, failure, kind.Name, app);
            _health.Fail(HostWork.IndexBuild, Subject, IndexBuildFailures.Describe(failure));
            return false;
        }

        _health.Clear(HostWork.IndexBuild, Subject);

        // The message means that no entity of an earlier version remains.
        if (_progress is var (read, converted) && (isMigration || kind.Version == 1))
        {
            Log.EntitiesUpdated(_logger, kind.Name, app, read, converted);
        }

        return true;
    }

    private void Report(long read, long converted)
    {
        (_progress, _interruptions) = ((read, converted), 0);
        if (read - _reported >= EntitiesPerMessage)
        {
            _reported = read;
            Log.UpdatingEntities(_logger, entity.Kind.Name, entity.App, read, converted);
        }
    }
}
