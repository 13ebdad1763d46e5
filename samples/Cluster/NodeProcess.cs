using Orders;
using Waverless.AspNetCore;
using Waverless.Kv;
using Waverless.Transport;

namespace ClusterSample;

/// <summary>Runs one node: an ASP.NET Core host with <c>AddWaverless()</c>.</summary>
internal static class NodeProcess
{
    /// <summary>First word of the line that the process prints when it is ready.</summary>
    public const string Ready = "ready";

    /// <summary>Stock of tea before the first order.</summary>
    public const int TeaInStock = 1_000_000;

    public static async Task RunAsync(Arguments arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory }
        );
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton<PriceList>();
        builder.Services.AddSingleton(new MailFolder(arguments.Mails));
        using var counts = new InvocationCounts();
        builder.Services.AddWaverless(waverless =>
        {
            waverless
                .AddApps("apps")
                .AddFunction("where/am_i", () => $"process {Environment.ProcessId}", f => f.Get())
                .Configure(options =>
                {
                    // A node that joins gets its id from its token, or from the database.
                    options.ClusterFile = arguments.File;
                    options.NodeId = arguments.Node;
                    options.DataFolder = arguments.Data;
                    options.Transport = Enum.Parse<TransportKind>(arguments.Transport, true);
                });
            if (arguments.Postgres is { } connectionString)
            {
                waverless.UsePostgres(connectionString);
                NewsApp.Add(waverless, Math.Min(2, arguments.Code));
                DeskApp.Add(
                    waverless,
                    arguments.Code < 3
                        ? RepartitionStep.PartitionsBefore
                        : RepartitionStep.PartitionsAfter
                );
            }
        });
        if (arguments.Postgres is not null)
        {
            // Any free port. Nodes with a cluster file use the port in that file.
            builder.WebHost.UseUrls("http://127.0.0.1:0");
        }

        await using var app = builder.Build();
        // Lets you manage the sample from this machine without an API key. The default is
        // read-only.
        app.MapWaverless(options => options.LoopbackRole = ManagementRole.Deploy);
        app.MapGet("/ran", counts.Tell);
        app.MapPost("/stock", FillStockAsync);
        app.MapGet("/stock", TellStockAsync);
        await app.StartAsync();
        Console.WriteLine($"{Ready} {app.Urls.First()}");
        _ = EndWithParentAsync(app);
        await app.WaitForShutdownAsync();
    }

    /// <summary>
    /// Stops the node when the parent process exits, because that closes standard input.
    /// </summary>
    private static async Task EndWithParentAsync(WebApplication app)
    {
        await using var input = Console.OpenStandardInput();
        await input.CopyToAsync(Stream.Null);
        app.Lifetime.StopApplication();
    }

    /// <summary>
    /// Writes keys of the Orders app from host code. The node that owns a key stores it.
    /// </summary>
    private static async Task FillStockAsync([FromKeyedServices("orders")] IKvStore store)
    {
        await store.SetTextAsync("stock_tea", $"{TeaInStock}");
        await store.SetTextAsync("mail_template", "Order {0}: {1} euro, paid.");
    }

    /// <summary>Returns what is left in stock, and the number of mails of all nodes.</summary>
    private static async Task<string> TellStockAsync(
        [FromKeyedServices("orders")] IKvStore store,
        MailFolder mails
    ) => $"{await store.GetTextAsync("stock_tea")} tea, {mails.Count} mails";
}
