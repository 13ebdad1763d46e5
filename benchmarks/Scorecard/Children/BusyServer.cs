using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Invocations;

namespace Scorecard.Children;

/// <summary>A node whose host calls a function 10,000 times per second.</summary>
internal sealed class BusyServer(IFunctionInvoker invoker) : BackgroundService
{
    public const string Node = "busy";
    private const int CallsPerSecond = 10_000;

    public static void Add(IServiceCollection services, TemporaryFolder data)
    {
        services.AddWaverless(waverless =>
            waverless
                .AddFunction("busy/work", () => "done")
                .Configure(options => options.DataFolder = data.At("node"))
        );
        services.AddHostedService<BusyServer>();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var call = new InvocationRequest(FunctionAddress.Parse("busy/work"));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        var began = Stopwatch.GetTimestamp();
        var called = 0L;
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var due = (long)(Stopwatch.GetElapsedTime(began).TotalSeconds * CallsPerSecond);
            for (; called < due; called++)
            {
                await invoker.InvokeAsync(call, stoppingToken);
            }
        }
    }
}
