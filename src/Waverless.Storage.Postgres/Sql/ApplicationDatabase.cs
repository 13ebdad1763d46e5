using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Logs;
using Waverless.Hosting.Threads;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Provides the connections for the application's SQL. Thread-safe.</summary>
/// <remarks>
/// A test host joins no cluster. It connects on first use, so that tests without SQL need no database.
/// </remarks>
internal sealed class ApplicationDatabase(IServiceProvider services) : IAsyncDisposable, IDisposable
{
    private readonly Lock _gate = new();
    private readonly ISharedDatabase? _cluster = services.GetService<ISharedDatabase>();
    private DataSources? _sources;
    private FunctionConnections? _ofTest;

    public bool IsOfTest => _cluster is null;

    /// <summary>Null until the host has connected.</summary>
    public FunctionConnections? Connected => (_cluster as PostgresCluster)?.Functions ?? _ofTest;

    /// <exception cref="InvalidOperationException">The host is not connected.</exception>
    public FunctionConnections Connections =>
        Connected
        ?? (
            IsOfTest
                ? ConnectTest()
                : throw new InvalidOperationException(
                    "The host has not connected to its database yet."
                )
        );

    public async ValueTask DisposeAsync()
    {
        Dispose();
        await (_sources?.DisposeAsync() ?? default);
    }

    public void Dispose() => _ofTest?.Dispose();

    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "Services are resolved synchronously."
    )]
    private FunctionConnections ConnectTest()
    {
        if (DesignTime.IsOn(services))
        {
            throw new InvalidOperationException("A host that a tool has started has no database.");
        }

        if (services.GetRequiredService<IStorageEngine>().As<ILoggedEngine>() is null)
        {
            throw new InvalidOperationException(
                "SQL needs a built-in storage engine. Remove the custom engine from this test."
            );
        }

        var options = services.GetRequiredService<IOptions<PostgresOptions>>().Value;
        var logger = services
            .GetRequiredService<NodeLoggers>()
            .CreateLogger("Waverless.Storage.Postgres");
        var health = services.GetRequiredService<BackgroundHealth>();

        // Many functions can wait here at once, and connecting needs a thread of the pool.
        var isReplaced = PoolReserve.TryChange(1);
        try
        {
            lock (_gate)
            {
                var sources = _sources ??= DataSourceChoice.Choose(
                    options,
                    services.GetRequiredService<IOptions<WaverlessOptions>>().Value.Deadlines,
                    services,
                    logger
                );
                return _ofTest ??= new(
                    Task.Run(() => ClusterTables.ConnectAsync(sources, options.Schema, default))
                        .GetAwaiter()
                        .GetResult(),
                    (Random.Shared.Next(), 1),
                    health,
                    logger
                );
            }
        }
        catch (Exception e) when (e is StorageException or ClusterSetupException)
        {
            // An inner exception of Npgsql would count as an outage, which events retry without end.
            throw new InvalidOperationException(
                $"The test host cannot run SQL. Call UsePostgres with a test database. {e.Message}"
            );
        }
        finally
        {
            _ = isReplaced && PoolReserve.TryChange(-1);
        }
    }
}
