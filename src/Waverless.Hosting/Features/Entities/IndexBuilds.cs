using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Entities.Maintenance;

namespace Waverless.Hosting.Entities;

/// <summary>An entity type that the host has registered with <c>BuildIndexes</c>.</summary>
internal sealed record RegisteredEntity(string App, EntityKind Kind);

/// <summary>
/// Runs an <see cref="IndexBuilder"/> for each registered entity type at startup, and for any type when
/// a query finds that its index is not built.
/// </summary>
internal sealed class IndexBuilds(
    IServiceProvider services,
    EntityCatalog catalog,
    DeferredStart deferred,
    TimeProvider time
) : IHostedService, IDisposable
{
    /// <summary>
    /// Minimum time between the starts of two builds that queries request for a type. During an update,
    /// the writes of another version can discard an index repeatedly.
    /// </summary>
    private static readonly TimeSpan RequestInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<RegisteredEntity, (Task<bool> Run, long? RequestedAt)> _builds = [];
    private readonly CancellationTokenSource _stopping = new();
    private bool _isStopped;

    /// <summary>Creates the catalog with the types that the host has declared.</summary>
    public static EntityCatalog CreateCatalog(IServiceProvider services)
    {
        var catalog = new EntityCatalog();
        var declared = services
            .GetRequiredService<AppSources>()
            .MarkTenantKeys()
            .SelectMany(function =>
                function.Entities.Select(kind => new RegisteredEntity(function.Address.App, kind))
            );
        foreach (var (app, kind) in declared.Concat(services.GetServices<RegisteredEntity>()))
        {
            catalog.Of(app).Add(kind);
        }

        return catalog;
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var entity in services.GetServices<RegisteredEntity>().Distinct())
        {
            deferred.WhenOpen(() => Start(entity, isMigration: true));
        }

        catalog.Builder = (app, kind) => Start(new RegisteredEntity(app, kind), isMigration: false);
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken) =>
        await Stop()
            .WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public void Dispose()
    {
        _ = Stop();
        _stopping.Dispose();
    }

    private Task Stop()
    {
        bool isFirst;
        Task running;
        lock (_lock)
        {
            (isFirst, _isStopped) = (!_isStopped, true);
            running = Task.WhenAll(_builds.Values.Select(build => build.Run));
        }

        if (isFirst)
        {
            _stopping.Cancel();
        }

        return running;
    }

    private void Start(RegisteredEntity entity, bool isMigration)
    {
        lock (_lock)
        {
            if (_isStopped || (_builds.TryGetValue(entity, out var last) && !CanRepeat(last)))
            {
                return;
            }

            // The build must not belong to the invocation or the trace of the query.
            using var detached = ExecutionContext.SuppressFlow();
            var (builder, stopping) = (
                new IndexBuilder(entity, isMigration, services, time),
                _stopping.Token
            );
            _builds[entity] = (
                Task.Run(() => builder.RunAsync(stopping), CancellationToken.None),
                isMigration ? null : time.GetTimestamp()
            );
        }
    }

    private bool CanRepeat((Task<bool> Run, long? RequestedAt) last) =>
        last.Run is { IsCompletedSuccessfully: true, Result: true }
        && (last.RequestedAt is not { } start || time.GetElapsedTime(start) >= RequestInterval);
}
