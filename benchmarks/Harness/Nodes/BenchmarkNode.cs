using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Storage;

namespace Harness.Nodes;

/// <summary>A host with a node that stores its data in a folder.</summary>
public sealed class BenchmarkNode : IAsyncDisposable
{
    private static int s_unsyncedStarts;

    private readonly IHost _host;

    private BenchmarkNode(IHost host) => _host = host;

    /// <summary>Builds the hosts of this process. The default is a generic host, without HTTP.</summary>
    public static Func<Action<IHostApplicationBuilder>, IHost> BuildHost { get; set; } =
        configure =>
        {
            var builder = Host.CreateApplicationBuilder();
            configure(builder);
            return builder.Build();
        };

    /// <summary>Number of started nodes with the durability <c>Process</c>.</summary>
    public static int UnsyncedStarts => Volatile.Read(ref s_unsyncedStarts);

    public IServiceProvider Services => _host.Services;

    public IFunctionInvoker Invoker => Services.GetRequiredService<IFunctionInvoker>();

    /// <summary>Returns the folder of a sample app, next to the program.</summary>
    public static string AppFolder(string app) =>
        Path.Combine(AppContext.BaseDirectory, "apps", app);

    /// <summary>Starts a node and waits until it is ready.</summary>
    public static async Task<BenchmarkNode> StartAsync(
        string dataFolder,
        Action<IWaverlessBuilder> configure,
        StorageDurability durability = StorageDurability.Process
    )
    {
        var host = BuildHost(builder =>
        {
            builder.Logging.ClearProviders();
            builder.Services.AddWaverless(configure);
            builder.Services.AddWaverless(waverless =>
                waverless.Configure(options =>
                {
                    options.DataFolder = dataFolder;
                    options.Durability = durability;
                })
            );
        });
        await host.StartAsync();
        if (durability == StorageDurability.Process)
        {
            Interlocked.Increment(ref s_unsyncedStarts);
        }

        return new BenchmarkNode(host);
    }

    public IKvStore Store(string app) => Services.GetRequiredKeyedService<IKvStore>(app);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
