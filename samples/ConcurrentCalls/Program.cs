using Samples;
using Waverless.AspNetCore;

// ConcurrentCalls [--check]. Runs a component of WASI 0.3 that calls three functions at once.
var check = args.Contains("--check");
var builder = WebApplication.CreateBuilder();
builder.WebHost.UseUrls(check ? "http://127.0.0.1:0" : "http://127.0.0.1:5031");
builder.Logging.SetMinimumLevel(check ? LogLevel.Critical : LogLevel.Warning);
var log = new LogCheck();
log.Watch(builder.Logging);
var started = 0;
var allStarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
builder.Services.AddWaverless(waverless =>
    waverless
        .UseMemory()
        .AddApps(Path.Combine(AppContext.BaseDirectory, "apps"))
        .AddFunction("prices/flight", (CancellationToken ct) => PriceAsync(180, ct), f => f.Rpc())
        .AddFunction("prices/hotel", (CancellationToken ct) => PriceAsync(420, ct), f => f.Rpc())
        .AddFunction("prices/car", (CancellationToken ct) => PriceAsync(95, ct), f => f.Rpc())
);

await using var app = builder.Build();

// Lets you manage the sample from this machine without an API key. The default is read-only.
app.MapWaverless(options => options.LoopbackRole = ManagementRole.Deploy);
await app.StartAsync();
var address = app.Urls.First();
if (check)
{
    using var client = new HttpClient { BaseAddress = new Uri(address) };
    using var city = new StringContent("Lisbon");
    using var response = await client.PostAsync("/trips/quote", city);
    Console.WriteLine($"Three calls at once: {await response.Content.ReadAsStringAsync()}");
    await app.StopAsync();
    return log.Verify() && response.IsSuccessStatusCode ? 0 : 1;
}

Console.WriteLine($"Listening on {address}; Ctrl+C stops. Try:");
Console.WriteLine($"  time curl {address}/trips/quote -d Lisbon");
await app.WaitForShutdownAsync();
return 0;

// Stands for a supplier that takes a second. In the check, it responds only if all three calls are running.
async Task<int> PriceAsync(int euros, CancellationToken ct)
{
    if (Interlocked.Increment(ref started) == 3)
    {
        allStarted.SetResult();
    }

    await (check ? allStarted.Task.WaitAsync(ct) : Task.Delay(TimeSpan.FromSeconds(1), ct));
    return euros;
}
