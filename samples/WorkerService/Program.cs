using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Samples;
using WorkerService;

var outcome = new Outcome();
var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Warning);
var log = new LogCheck();
log.Watch(builder.Logging);
builder.Services.AddWaverless(waverless =>
    waverless
        .UseMemory()
        .AddFunction("thermometer/report", Thermometer.ReportAsync, f => f.Rpc().Writes("room_{}"))
        // Triggered by each reading that is written. Its own write triggers thermometer/warn.
        .AddFunction(
            "thermometer/compare",
            Thermometer.CompareAsync,
            f => f.OnSet("room_{}").Reads("warmest").Writes("warmest")
        )
        .AddFunction(
            "thermometer/warn",
            Thermometer.WarnAsync,
            f => f.OnSet("warmest").Writes("warning")
        )
);
builder.Services.AddHostedService<ReadingLoop>();
builder.Services.AddSingleton(outcome);

using var host = builder.Build();
await host.RunAsync();

// The worker stops by itself, with or without --check.
return log.Verify() && outcome.Passed ? 0 : 1;
