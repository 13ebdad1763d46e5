using Waverless.ClusterNode;
using Waverless.Runtime;

// A node for cluster tests, which kill it, freeze it and deploy apps to it. The command line
// contains its options. It uses the default HTTP address of a cluster node.
var builder = WebApplication.CreateSlimBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddSingleton<IFunctionRuntime, TextRuntime>();
builder.Services.AddWaverless(waverless =>
{
    Ledger.AddTo(waverless);
    Workshop.AddTo(waverless);
    if (builder.Configuration["MailService"] is { } service)
    {
        Mailer.AddTo(waverless, new Uri(service));
    }

    if (builder.Configuration["Postgres"] is { } database)
    {
        waverless.UsePostgres(database);
    }
});
await using var app = builder.Build();
app.MapWaverless(options => options.ApiKeys.Add(app.Configuration["ApiKey"] ?? ""));
await app.StartAsync();
Console.WriteLine($"listens on {app.Urls.Single()}");
await app.WaitForShutdownAsync();
