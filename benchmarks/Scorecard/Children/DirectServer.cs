using System.Globalization;
using Harness.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Scorecard.Children;

/// <summary>A node with one app that serves HTTP requests in its own process.</summary>
internal static class DirectServer
{
    /// <summary>Kind of the process that runs <see cref="DirectApp.Kestrel"/>.</summary>
    public const string App = "direct-app";

    private const string Node = "direct:";

    private const string Manifest = """
        fns:
          hello: {http.post: {call: direct}}
          port: {http.post: {call: direct}}
        """;

    /// <summary>Returns the kind of a node with the given app.</summary>
    public static string With(DirectApp app) => Node + app.Name;

    public static bool IsNode(string kind) => kind.StartsWith(Node, StringComparison.Ordinal);

    public static void Add(IServiceCollection services, TemporaryFolder data, string kind)
    {
        var app = Path.Combine(AppContext.BaseDirectory, "Apps", kind[Node.Length..]);
        if (kind == With(DirectApp.Kestrel))
        {
            app = WriteApp(data);
        }

        services.AddWaverless(waverless =>
            waverless.AddApps(app).Configure(options => options.DataFolder = data.At("node"))
        );
    }

    /// <summary>Runs the process of the app.</summary>
    public static async Task<int> RunAppAsync()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddWaverlessFunctions(functions => functions.AtEndpoint(AddressOf));
        var web = builder.Build();
        web.MapPost(DirectApp.Kestrel.Hello.Route, static () => "hello world");
        web.MapPost(DirectApp.Kestrel.PortRoute, () => PortOf(web.Services));
        await web.RunAsync();
        return 0;
    }

    /// <summary>Creates an app folder whose program is this program.</summary>
    private static string WriteApp(TemporaryFolder data)
    {
        var app = Directory.CreateDirectory(data.At(DirectApp.Kestrel.Name)).FullName;
        var program = typeof(DirectServer).Assembly.Location;
        File.WriteAllText(Path.Combine(app, "app.yaml"), Manifest);
        File.WriteAllText(
            Path.Combine(app, "app"),
            $"#!/bin/sh\nexec dotnet '{program}' serve {App}"
        );
        return app;
    }

    private static string PortOf(IServiceProvider services) =>
        new Uri(AddressOf(services)).Port.ToString(CultureInfo.InvariantCulture);

    private static string AddressOf(IServiceProvider services) =>
        services
            .GetRequiredService<IServer>()
            .Features.GetRequiredFeature<IServerAddressesFeature>()
            .Addresses.First();
}
