using Extending;
using Samples;

using var nodes = new LocalNodes();

// The nodes start together, so each can warn that another is not reachable yet.
var log = new LogCheck(1520, 1540, 1541, 1546, 1549, 1702, 3002, 3005);

var web = Configure(WebApplication.CreateSlimBuilder(), node: 1);
web.WebHost.UseUrls("http://127.0.0.1:0");
await using var master = web.Build();
master.MapWaverless();

// The workers have no web server.
using var small = Configure(Host.CreateApplicationBuilder(), node: 2).Build();
using var large = Configure(Host.CreateApplicationBuilder(), node: 3).Build();

await Task.WhenAll(master.StartAsync(), small.StartAsync(), large.StartAsync());
using var client = new HttpClient { BaseAddress = new Uri(master.Urls.First()) };
var passed = await new Tour(client, [master, small, large]).RunAsync() && log.Verify();
Console.WriteLine(passed ? "All steps passed." : "FAILED");
if (passed && !args.Contains("--check"))
{
    Console.WriteLine($"Try: curl -i -d '1 2 3' {client.BaseAddress}numbers/sum");
    await master.WaitForShutdownAsync();
}

await Task.WhenAll(small.StopAsync(), large.StopAsync());
await master.StopAsync();
return passed ? 0 : 1;

// Every node gets the same extensions. Only the settings make a node a master or a worker.
T Configure<T>(T builder, int node)
    where T : IHostApplicationBuilder
{
    builder.Configuration.AddInMemoryCollection(nodes.SettingsOf(node));
    builder.Services.AddWaverless(waverless =>
        waverless
            .UseMemory()
            .AddRuntime<CalcRuntime>()
            .AddScheduler<SizeScheduler>()
            .UseFunctionMiddleware<AuditMiddleware>()
    );
    log.Watch(builder.Logging.SetMinimumLevel(LogLevel.Error));
    return builder;
}
