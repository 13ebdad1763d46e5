using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Hosting.Connectors;
using Waverless.Storage;
using Waverless.Storage.Postgres;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>Checks the settings that the outbox needs, and runs its background work.</summary>
internal sealed class OutboxLifetime(
    OutboxDatabase database,
    RowSends sends,
    RowCleanup cleanup,
    HostStop stop,
    IServiceProvider services
) : IHostedLifecycleService, IDisposable
{
    private static readonly TimeSpan CleanupInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopping = new();
    private Task? _running;
    private bool _isDisposed;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (DesignTime.IsOn(services))
        {
            return Task.CompletedTask;
        }

        if (FindProblem() is { } problem)
        {
            throw new InvalidOperationException(
                $"{database.Context.Method}<{database.Context.Type.Name}> {problem}."
            );
        }

        database.Map();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Any hosted service can create or migrate the database.
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        if (!DesignTime.IsOn(services))
        {
            sends.Relay.Wake();
            var ct = _stopping.Token;
            using var detached = ExecutionContext.SuppressFlow();
            var registry = services.GetService<StoreRegistry>();
            _running = Task.Run(
                () => Task.WhenAll(CleanAsync(ct), registry?.RunAsync(ct) ?? Task.CompletedTask),
                ct
            );
        }

        if (!DesignTime.IsOn(services) && database is { IsSqlite: true, Context.HasStorage: true })
        {
            // The node creates its first partitions with the lock, which the first request could hold.
            await services.GetRequiredService<StoreRecords>().WaitForAppsAsync(cancellationToken);
        }
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) =>
        stop.FlushLastAsync(EndAsync, cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            sends.Dispose();
            _stopping.Cancel();
            _stopping.Dispose();
        }
    }

    private string? FindProblem()
    {
        var options = services.GetRequiredService<IOptions<WaverlessOptions>>().Value;
        if (services.GetService<ApplicationDatabase>() is not null)
        {
            return "cannot be combined with UsePostgres, which has its own outbox. Remove one of the calls";
        }

        var isSafe =
            database.Context.HasStorage
            || options is { Durability: StorageDurability.Disk, DataFolder: not null }
            || services.GetService<IConnectorReplacement>() is not null
            || TestHosts.IsTest(services);
        return isSafe
            ? null
            : "deletes rows whose work a power failure could lose. Use a data folder, and remove "
                + "'Waverless:Durability' or set it to 'Disk'. In a test, call AddWaverlessTesting()";
    }

    private async Task CleanAsync(CancellationToken ct)
    {
        var loop = new BackgroundLoop(
            TimeProvider.System,
            new Backoff(CleanupInterval, StopTimeout),
            ct
        )
        {
            Work = (
                services.GetRequiredService<BackgroundHealth>(),
                PostgresWork.HostOutbox,
                "the outbox and deleting their rows"
            ),
            IsTransient = _ => true,
        };
        await loop.RunAsync(async () =>
        {
            await cleanup.RunAsync(ct);
            return Round.Later;
        });
    }

    // The next start continues with the rows that remain.
    private async Task EndAsync(CancellationToken cancellationToken)
    {
        if (_isDisposed || Interlocked.Exchange(ref _running, null) is not { } running)
        {
            return;
        }

        var ct = _stopping.Token;
        var last = Task.Run(
            async () =>
            {
                if (sends.HasSends)
                {
                    await sends.Relay.FlushAsync(retries: false, ct);
                }

                await cleanup.RunAsync(ct);
            },
            ct
        );
        await last.WaitAsync(StopTimeout, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dispose();
        await Task.WhenAll(last, running, sends.Relay.Running)
            .WaitAsync(StopTimeout, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
