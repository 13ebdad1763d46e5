using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Entities;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting.Entities;

/// <summary>
/// Builds the new indexes of an entity type and migrates entities that earlier versions of the program
/// stored. Runs in the background after the host has started.
/// </summary>
internal sealed class IndexBuilder<T>(
    string app,
    IServiceProvider services,
    TimeProvider time,
    ILogger<IndexBuilder<T>> logger
) : BackgroundService
    where T : class, IEntity<T>
{
    private const int EntitiesPerMessage = 100_000;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HandoverDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan OwnerPollInterval = TimeSpan.FromMilliseconds(250);

    private IndexBuild<T>? _build;
    private long _reported;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var store = services.GetRequiredKeyedService<IKvStore>(app);
        var health = services.GetRequiredService<BackgroundHealth>();
        var subject = $"{typeof(T).Name} in app '{app}'";
        var apps = services.GetRequiredService<Node>().Cluster?.Apps;

        // During a rolling update, the app's functions run on the owner. An owner with the old code
        // cannot read converted entities, and its writes would invalidate a new index.
        if (apps?.IsOwnedByOtherVersion(app) == true)
        {
            while (apps.IsOwnedByOtherVersion(app))
            {
                await Task.Delay(OwnerPollInterval, time, stoppingToken);
            }

            // Calls that have started on the former owner may still be running.
            await Task.Delay(HandoverDelay, time, stoppingToken);
        }

        while (true)
        {
            try
            {
                await store.BuildIndexesAsync<T>(Report, stoppingToken);
                health.Clear(WorkKind.IndexBuild, subject);
                if (_build is { } done)
                {
                    Log.EntitiesUpdated(logger, typeof(T).Name, app, done.Read, done.Converted);
                }

                return;
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception invalid)
                when (invalid is JsonException or InvalidOperationException or NotSupportedException
                )
            {
                Log.IndexNotBuilt(logger, invalid, typeof(T).Name, app);
                health.GiveUp(WorkKind.IndexBuild, subject, invalid.Message);
                return;
            }
            catch (Exception failure) when (failure is KvWriteException or StorageException)
            {
                Log.IndexNotBuilt(logger, failure, typeof(T).Name, app);
                health.Fail(WorkKind.IndexBuild, subject, failure.Message);
            }

            await Task.Delay(RetryDelay, time, stoppingToken);
        }
    }

    private void Report(IndexBuild<T> build)
    {
        _build = build;
        if (build.Read - _reported >= EntitiesPerMessage)
        {
            _reported = build.Read;
            Log.UpdatingEntities(logger, typeof(T).Name, app, build.Read, build.Converted);
        }
    }
}
