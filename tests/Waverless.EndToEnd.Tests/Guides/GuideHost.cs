using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.EndToEnd.Hosts;
using Waverless.Events;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.EndToEnd.Guides;

/// <summary>A generic host that runs the code of a guide. Its data is temporary.</summary>
internal sealed class GuideHost : IAsyncDisposable
{
    private readonly IHost _host;

    private GuideHost(IHost host) => _host = host;

    public IServiceProvider Services => _host.Services;

    public static Task<GuideHost> StartAsync(Action<IWaverlessBuilder>? configure = null) =>
        BuildAsync(builder =>
            builder.Services.AddWaverless(waverless =>
            {
                waverless.UseMemory();
                configure?.Invoke(waverless);
            })
        );

    public static async Task<GuideHost> BuildAsync(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new TestLog());
        configure(builder);
        var host = builder.Build();
        await host.StartAsync();
        return new GuideHost(host);
    }

    public IKvStore Store(string app) => Services.GetRequiredKeyedService<IKvStore>(app);

    /// <summary>Waits until a key has a value.</summary>
    public async Task<string> TextAsync(string app, string key)
    {
        var text = default(string);
        await Eventually.HoldsAsync(async () =>
            (text = await Store(app).GetTextAsync(key)) is not null
        );
        return text!;
    }

    /// <summary>Waits until an app has the given number of dead letters.</summary>
    public Task DeadLettersAsync(string app, int count) =>
        Eventually.HoldsAsync(async () =>
        {
            var letters = Services.GetRequiredService<IDeadLetters>();
            var page = await letters.ListAsync(new DeadLetterQuery { App = app });
            return page.Letters.Count == count;
        });

    /// <summary>Calls a function that must succeed.</summary>
    public async Task CompleteAsync(string function, string input = "", string? partitionKey = null)
    {
        var result = await Services
            .GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(
                new InvocationRequest(
                    FunctionAddress.Parse(function),
                    Payload.From(System.Text.Encoding.UTF8.GetBytes(input))
                )
                {
                    PartitionKey = partitionKey,
                }
            );
        Assert.True(result.IsCompleted, result.Error);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
