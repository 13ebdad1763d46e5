using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Storage.Postgres;

/// <summary>A host whose data is in PostgreSQL.</summary>
internal sealed class PostgresHost : IAsyncDisposable
{
    private readonly IHost _host;

    private PostgresHost(IHost host) => _host = host;

    public IServiceProvider Services => _host.Services;

    public Node Node => Services.GetRequiredService<Node>();

    /// <summary>Starts a host that keeps its data in a folder.</summary>
    public static Task<PostgresHost> StartSingleAsync(string dataFolder) =>
        StartAsync(waverless => waverless.Configure(options => options.DataFolder = dataFolder));

    public static Task<PostgresHost> StartAsync(
        string database,
        Action<IWaverlessBuilder>? configure = null
    ) =>
        StartAsync(waverless =>
        {
            waverless.UsePostgres(database);
            configure?.Invoke(waverless);
        });

    private static async Task<PostgresHost> StartAsync(Action<IWaverlessBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new TestLoggers());
        builder.Services.AddWaverless(configure);
        var host = builder.Build();
        await host.StartAsync();
        return new PostgresHost(host);
    }

    public IKvStore Store(string app) => Services.GetRequiredKeyedService<IKvStore>(app);

    /// <summary>Number of shards that this node owns and serves.</summary>
    public int Shards => Node.Cluster!.Homes.Map.ShardCountOf(Node.Cluster!.Self);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        if (_host is IAsyncDisposable host)
        {
            await host.DisposeAsync();
        }
    }
}

/// <summary>Writes the log to the output of the current test.</summary>
internal sealed class TestLoggers : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        var message = $"{logLevel}: {formatter(state, exception)} {exception}";
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {message}"
        );
    }

    public void Dispose() { }
}
