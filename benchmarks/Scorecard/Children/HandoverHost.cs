using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting;
using Waverless.Runtime;

namespace Scorecard.Children;

/// <summary>A host with followers, whose function writes a key and returns the host's version.</summary>
internal static class HandoverHost
{
    public const string App = "big";
    public const string Route = $"/{App}/put";

    public static async Task<int> RunAsync(string database, string folder, string version)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddWaverless(waverless =>
            Configure(waverless, database, version)
                .Configure(options => options.DataFolder = folder)
        );
        await using var app = builder.Build();
        app.MapWaverless();
        await app.StartAsync();
        Console.WriteLine(app.Urls.First());
        await Console.In.ReadLineAsync();
        await app.StopAsync();
        return 0;
    }

    public static IWaverlessBuilder Configure(
        IWaverlessBuilder waverless,
        string database,
        string version
    ) =>
        waverless
            .UsePostgres(database, options => options.UseFollowers = true)
            .Configure(options => options.CodeVersion = version)
            .AddFunction(
                $"{App}/put",
                async (FunctionContext context) =>
                {
                    await context.SetTextAsync($"probe_{Random.Shared.Next(1_000)}", version);
                    return version;
                },
                f => f.Post().Writes("probe_{}")
            );
}
