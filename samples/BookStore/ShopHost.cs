using Waverless.AspNetCore;

namespace BookStore;

/// <summary>An ASP.NET Core host with <c>AddWaverless()</c> that serves both apps.</summary>
internal static class ShopHost
{
    /// <summary>
    /// Start of the line that the host prints when it accepts requests. The address follows.
    /// </summary>
    public const string Ready = "The book store is open: ";

    public static async Task RunAsync(Arguments arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory }
        );
        builder.WebHost.UseUrls(arguments.Url);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddWaverless(waverless =>
            waverless
                .AddApps("apps")
                .Configure(options => options.DataFolder = Path.GetFullPath(arguments.Data))
        );
        await using var app = builder.Build();
        // Lets you manage the sample from this machine without an API key. The default is
        // read-only.
        app.MapWaverless(options => options.LoopbackRole = ManagementRole.Deploy);
        await app.StartAsync();
        Console.WriteLine(Ready + app.Urls.First());
        await app.WaitForShutdownAsync();
    }
}
