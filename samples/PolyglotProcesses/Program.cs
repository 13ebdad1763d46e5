using PolyglotProcesses;
using Samples;
using Waverless.AspNetCore;
using Waverless.Invocations;

// PolyglotProcesses [--check]. Runs the same app in four languages, each in its own process.
var check = args.Contains("--check");
var languages = Language.FindInstalled();
var builder = WebApplication.CreateBuilder();
builder.WebHost.UseUrls(check ? "http://127.0.0.1:0" : "http://127.0.0.1:5006");
builder.Logging.SetMinimumLevel(check ? LogLevel.Critical : LogLevel.Information);
var log = new LogCheck();
log.Watch(builder.Logging);
builder.Services.AddWaverless(waverless =>
{
    waverless.UseMemory().AddApps(AppFolder("fn2"));
    foreach (var language in languages)
    {
        waverless.AddApps(AppFolder(language.App));
    }
});

await using var app = builder.Build();

// Lets you manage the sample from this machine without an API key. The default is read-only.
app.MapWaverless(options => options.LoopbackRole = ManagementRole.Deploy);
await app.StartAsync();
if (check)
{
    var tour = new Tour(app.Services.GetRequiredService<IFunctionInvoker>(), languages);
    var passed = await tour.RunAsync();
    await app.StopAsync();
    return log.Verify() && passed ? 0 : 1;
}

var address = app.Urls.First();
Console.WriteLine($"Listening on {address}; Ctrl+C stops. Try:");
foreach (var language in languages)
{
    Console.WriteLine($"  curl {address}/{language.App}/hello -d you");
}

await app.WaitForShutdownAsync();
return 0;

static string AppFolder(string app) => Path.Combine(AppContext.BaseDirectory, "apps", app);
