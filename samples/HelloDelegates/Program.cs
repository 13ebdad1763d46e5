using HelloDelegates;
using Samples;
using Waverless.AspNetCore;

var check = args.Contains("--check");
var builder = WebApplication.CreateBuilder();
builder.WebHost.UseUrls(check ? "http://127.0.0.1:0" : "http://127.0.0.1:5001");
builder.Logging.SetMinimumLevel(LogLevel.Warning);
var log = new LogCheck();
log.Watch(builder.Logging);
builder.Services.AddSingleton<PriceList>();

// Also adds the functions of Shop.cs, which are declared by attributes.
builder.Services.AddWaverless(waverless =>
    waverless
        .UseMemory()
        // Any method or lambda can be a function. This one is canceled when its timeout expires or
        // when the caller disconnects.
        .AddFunction(
            "shop/forecast",
            Forecast.TellAsync,
            f => f.Get().Timeout(TimeSpan.FromMilliseconds(200))
        )
);

await using var app = builder.Build();

// Lets you manage the sample from this machine without an API key. The default is read-only.
app.MapWaverless(options => options.LoopbackRole = ManagementRole.Deploy);
await app.StartAsync();

var passed = await Tour.RunAsync(new Uri(app.Urls.First()));
if (!check)
{
    Console.WriteLine($"Listening on {app.Urls.First()}; Ctrl+C stops.");
    await app.WaitForShutdownAsync();
}

await app.StopAsync();
return log.Verify() && passed ? 0 : 1;
